// Saving payloads and search results as files.
import { lines, path } from './api.js';
import { h } from './dom.js';
import { count, number } from './format.js';
import { actionDialog, field, input } from './forms.js';
import { filterFacts } from './search-query.js';

const recordsMax = 100_000;
const charactersMax = 256 * 1024 * 1024;

export function save(name, parts) {
  const address = URL.createObjectURL(new Blob(parts, { type: 'application/octet-stream' }));
  h('a', { href: address, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(address), 60_000);
}

/** JSON is embedded as it is, because parsing would round long numbers. */
function jsonOf(payload) {
  if (!payload) return 'null';
  if (['text', 'bytes', 'uuid'].includes(payload.format) || payload.isCut) return JSON.stringify(payload.text);
  try {
    JSON.parse(payload.text);
    return payload.text.replace(/[\r\n]/g, ' ');
  } catch {
    return JSON.stringify(payload.text);
  }
}

function lineOf({ partition, offset, time, key, value, headers, headerCount }) {
  const about = {
    partition, offset, timestamp: time, keyFormat: key?.format, valueFormat: value?.format,
    headers: headers.map(header => ({ name: header.name, value: header.value?.text ?? null, format: header.value?.format })),
    truncated: headerCount > headers.length || [key, value, ...headers.map(header => header.value)].some(each => each?.isCut) || undefined,
  };
  return `${JSON.stringify(about).slice(0, -1)},"key":${jsonOf(key)},"value":${jsonOf(value)}}\n`;
}

export function downloadRecords(view, topic, search) {
  actionDialog(view, {
    title: 'Download the matching records',
    verb: 'Download',
    content: [
      filterFacts(search),
      field('At most', input('most', { type: 'number', required: true, min: 1, max: recordsMax, value: 1000 }),
        `One JSON object per line, decoded as in the list, the ${search.order} first.`),
    ],
    async act({ most }, form, { signal, report }) {
      const [parts, offline] = [[], new Set()];
      let characters = 0, next = search;
      while (next && parts.length < most) {
        const query = { ...next, isExport: true, limit: Math.min(500, most - parts.length) };
        next = null;
        report(`${number(parts.length)} found`, parts.length, Number(most));
        for await (const { record, end } of lines(path`topics/${topic.name}/search`, query, signal)) {
          if (record) characters += parts[parts.push(lineOf(record)) - 1].length;
          if (characters > charactersMax) throw new Error(`A download holds 256 MiB. Ask for fewer than ${count(parts.length, 'record')}, or use actorbroker consume.`);
          next = end?.next;
          end?.offline.forEach(partition => offline.add(partition));
        }
      }
      save(`${topic.name}.jsonl`, parts);
      if (offline.size) throw new Error(`Downloaded, except for partitions without a leader: ${[...offline].join(', ')}.`);
      return `${count(parts.length, 'record')} downloaded${next ? '; there may be more' : ''}.`;
    },
  });
}
