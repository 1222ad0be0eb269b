using System.Collections.Frozen;
using Google.Protobuf.Reflection;

namespace ActorBroker.Ingest.Otlp;

/// <summary>The names of OTLP's enumerations. Its JSON forbids them, but Protobuf's libraries write them by default.</summary>
internal static class EnumNames
{
    private static readonly string[] Severities =
        [.. from level in LogEncoder.Severities from step in (string[])["", "2", "3", "4"] select level + step];

    private static readonly FrozenDictionary<(string Field, string Name), int> Numbers = ((KeyValuePair<(string, string), int>[])
    [
        .. Numbered("kind", "SPAN_KIND", ["UNSPECIFIED", "INTERNAL", "SERVER", "CLIENT", "PRODUCER", "CONSUMER"]),
        .. Numbered("code", "STATUS_CODE", ["UNSET", "OK", "ERROR"]),
        .. Numbered("aggregation_temporality", "AGGREGATION_TEMPORALITY", ["UNSPECIFIED", "DELTA", "CUMULATIVE"]),
        .. Numbered("severity_number", "SEVERITY_NUMBER", ["UNSPECIFIED", .. Severities]),
    ]).ToFrozenDictionary();

    public static bool TryFind(FieldDescriptor field, string name, out int number) => Numbers.TryGetValue((field.Name, name), out number);

    private static IEnumerable<KeyValuePair<(string, string), int>> Numbered(string field, string prefix, string[] names) =>
        names.Select((name, number) => KeyValuePair.Create((field, $"{prefix}_{name}"), number));
}
