// Exports the same log entry, span and metrics in each of OTLP's three encodings.
// usage: node exporters.js HTTP_URL GRPC_URL
const api = require('@opentelemetry/api');
const { resourceFromAttributes } = require('@opentelemetry/resources');
const { LoggerProvider, SimpleLogRecordProcessor } = require('@opentelemetry/sdk-logs');
const { AggregationType, MeterProvider, MetricReader } = require('@opentelemetry/sdk-metrics');
const { SimpleSpanProcessor, TracerProvider } = require('@opentelemetry/sdk-trace');

const [httpUrl, grpcUrl] = process.argv.slice(2);
const resource = resourceFromAttributes({ 'service.name': 'shop', 'host.cores': 2 });
api.diag.setLogger(new api.DiagConsoleLogger(), api.DiagLogLevel.WARN);

function exportersOf(signal, name, path) {
  return ['http', 'proto', 'grpc'].map(kind => new (require(`@opentelemetry/exporter-${signal}-otlp-${kind}`)[name])(
    kind === 'grpc' ? { url: grpcUrl, compression: 'gzip' } : { url: httpUrl + path }));
}

async function exportSpanAndLog() {
  const spanProcessors = exportersOf('trace', 'OTLPTraceExporter', '/v1/traces').map(exporter => new SimpleSpanProcessor({ exporter }));
  const tracing = new TracerProvider({ resource, spanProcessors });
  const parent = { traceId: '5b8efff798038103d269b633813fc60c', spanId: 'eee19b7ec3c1b174', traceFlags: 1 };
  const context = api.trace.setSpanContext(api.ROOT_CONTEXT, parent);
  const span = tracing.getTracer('library', '1.2').startSpan(
    'checkout', { kind: api.SpanKind.CLIENT, startTime: [1700000000, 0], links: [{ context: parent, attributes: { why: 'retry' } }] }, context);
  span.setAttributes({ large: 2 ** 53 - 1, ratio: 0.5, list: ['a', 'b'] }).addEvent('paid', { ok: true }, [1700000000, 1e6]);
  span.setStatus({ code: api.SpanStatusCode.ERROR, message: 'no stock' }).end([1700000000, 25e5]);

  const processors = exportersOf('logs', 'OTLPLogExporter', '/v1/logs').map(exporter => new SimpleLogRecordProcessor({ exporter }));
  const logging = new LoggerProvider({ resource, processors });
  logging.getLogger('library').emit({
    severityNumber: 17, severityText: 'error', eventName: 'declined', body: { card: { last: 4242 } }, attributes: { text: 'grüß 😀' }, context,
  });
  await Promise.all([tracing.shutdown(), logging.shutdown()]);
}

async function exportMetrics() {
  const reader = new (class extends MetricReader {})();
  const views = [
    { instrumentName: 'size', aggregation: { type: AggregationType.EXPONENTIAL_HISTOGRAM, options: { maxSize: 2 } } },
    { instrumentName: 'time', aggregation: { type: AggregationType.EXPLICIT_BUCKET_HISTOGRAM, options: { boundaries: [5] } } },
  ];
  const meter = new MeterProvider({ resource, readers: [reader], views }).getMeter('library');
  meter.createGauge('load', { unit: '1', description: 'The load.' }).record(0.25);
  meter.createCounter('orders', { valueType: api.ValueType.INT }).add(3, { item: 'pears' });
  for (const name of ['time', 'size']) [0, 3, 7].forEach(value => meter.createHistogram(name).record(value));

  const { resourceMetrics } = await reader.collect();
  for (const exporter of exportersOf('metrics', 'OTLPMetricExporter', '/v1/metrics')) {
    const result = await new Promise(done => exporter.export(resourceMetrics, done));
    if (result.error) throw result.error;
    await exporter.shutdown();
  }
}

exportSpanAndLog().then(exportMetrics);
