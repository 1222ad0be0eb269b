// A record search: as the API takes it, and as dialogs show it.
import { moment, numberOrNull } from './format.js';
import { facts } from './widgets.js';

const conditions = { text: 'Text', where: 'Fields', key: 'Key', header: 'Header', since: 'Since', until: 'Until', partition: 'Partition' };

/** From the parameters of the page's URL. */
export const queryOf = ({ text, key, header, since, until, partition, offset, order, where, keyDecoder, valueDecoder }) => ({
  where: where || null,
  keyDecoder: keyDecoder || 'auto',
  valueDecoder: valueDecoder || 'auto',
  text: text || null,
  key: key || null,
  header: header || null,
  since: since || null,
  until: until || null,
  partition: numberOrNull(partition),
  offset: numberOrNull(offset),
  order: order || 'newest',
});

export const isFiltered = query => query.offset != null || Object.keys(conditions).some(name => query[name] != null);

/** Everything that decides which records match. */
export const filterFacts = query => facts(
  !isFiltered(query) && ['Filter', 'None: all records'],
  ...Object.entries(conditions).map(([name, label]) =>
    query[name] != null && [label, name === 'since' || name === 'until' ? moment(query[name]) : query[name]]),
  query.offset != null && [query.order === 'newest' ? 'Last offset' : 'First offset', query.offset],
  query.keyDecoder !== 'auto' && ['Key decoder', query.keyDecoder],
  query.valueDecoder !== 'auto' && ['Value decoder', query.valueDecoder]);
