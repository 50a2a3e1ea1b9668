// Loaded into an agent. Its queue drops rows as soon as they are acknowledged, so this keeps a copy of each in the folder `recorded` beside it.
const fs = require('node:fs');
const { dirname, join } = require('node:path');

const { writeSync } = fs;
if (process.argv.includes('agent'))
  fs.writeSync = (descriptor, bytes, ...rest) => {
    const written = writeSync(descriptor, bytes, ...rest);
    const path = fs.readlinkSync(`/proc/self/fd/${descriptor}`);
    if (/\/queue\/\d+\.q$/.test(path)) {
      const folder = join(dirname(path), '../recorded');
      fs.mkdirSync(folder, { recursive: true });
      fs.appendFileSync(join(folder, '0000000000000001.q'), bytes);
    }
    return written;
  };
