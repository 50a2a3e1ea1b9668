// The log of a process leaves out repeats, but tells that a problem is over.
import { mock } from 'node:test';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { say, warn } from '../../../src/cli/common/process/log.ts';

/** Returns the messages that `story` writes to the log. */
function logOf(story: (wait: (ms: number) => void) => void): string[] {
  let nowMs = 0;
  const lines: string[] = [];
  mock.method(performance, 'now', () => nowMs);
  mock.method(process.stderr, 'write', (line: string) => lines.push(line.replace(/^\S+ \S+ +|\n$/g, '')));
  try {
    story((ms) => {
      nowMs += ms;
    });
  } finally {
    mock.restoreAll();
  }
  return lines;
}

test('an agent that returns to its broker within a minute says so', () => {
  const lines = logOf(() => {
    say('web-1 reports to b1');
    warn('lost the connection to b1');
    say('web-1 reports to b1');
  });
  assert.equal(lines, ['web-1 reports to b1', 'lost the connection to b1', 'web-1 reports to b1']);
});

test('a connection that flaps does not fill the log', () => {
  const lines = logOf((wait) => {
    for (let second = 0; second <= 60; second++) {
      warn('lost the connection to b2');
      say('web-1 reports to b2');
      wait(1_000);
    }
  });
  assert.equal(lines, [
    'lost the connection to b2',
    'web-1 reports to b2',
    'lost the connection to b2 (and 59 times since it was last logged)',
    'web-1 reports to b2 (and 59 times since it was last logged)',
  ]);
});

test('a single repeat is counted, too', () => {
  const lines = logOf((wait) => {
    for (let count = 0; count < 3; count++) {
      warn('the disk is full');
      wait(30_000);
    }
  });
  assert.equal(lines, ['the disk is full', 'the disk is full (and 1 time since it was last logged)']);
});

test.run();
