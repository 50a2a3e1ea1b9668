// Earlier releases kept the history in Parquet. Their lists of files and their markers may still name such a file.

/** Returns the name under which the history knows a Parquet file, or its marker. Other names stay as they are. */
export const asBlockName = (name: string): string => name.replace(/\.parquet(?=$|\.)/, '.converted.block');
