import { diff3Merge, diffIndices } from 'node-diff3';

/** Makes the changes from base to mine once more in theirs. Where both have changed the same lines, both stay. */
export function merge(...texts) {
  const [mine, base, theirs] = texts.map((text) => text.split('\n'));
  // In their text a number may stand for another secret. The node refuses a mark without one.
  for (const change of diffIndices(base, mine)) {
    const [start, length] = change.buffer2;
    for (let i = start; i < start + length; i++) mine[i] = mine[i].replace(/"(\*{8}) \d+"/g, '"$1"');
  }
  const both = ({ a, b }) => ['<<<<<<< yours', ...a, '=======', ...b, '>>>>>>> running'];
  return diff3Merge(mine, base, theirs)
    .flatMap((part) => part.ok ?? both(part.conflict))
    .join('\n');
}
