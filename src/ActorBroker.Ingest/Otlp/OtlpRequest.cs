using ActorBroker.Ingest.Otlp.Messages;
using Google.Protobuf;

namespace ActorBroker.Ingest.Otlp;

/// <summary>Flattens an export into one record for each log entry, span or data point.</summary>
internal static class OtlpRequest
{
    private const int ResourcesField = 1, OriginField = 1, ChildrenField = 2, SchemaUrlField = 3;

    /// <param name="body">JSON is changed in place.</param>
    /// <param name="receivedAt">The time of an item that has none.</param>
    /// <exception cref="HttpRefusal">The request is malformed outside its items, or too large.</exception>
    public static void Encode(
        OtlpSignal signal, ArraySegment<byte> body, bool isJson, DateTimeOffset receivedAt, RequestMemory memory, RecordSet records)
    {
        var request = isJson ? OtlpJson.ToProtobuf(signal.Request, body, memory, records) : body;
        using var row = new OtlpRow(records, receivedAt);
        try
        {
            foreach (var resource in WireField.All(request, ResourcesField))
            {
                RequireKnownScopes(resource);
                row.SetResource(OtlpRow.Parse(Resource.Parser, WireField.Find(resource, OriginField).Bytes));
                foreach (var scope in WireField.All(resource, ChildrenField))
                {
                    row.SetScope(OtlpRow.Parse(Scope.Parser, WireField.Find(scope, OriginField).Bytes));
                    foreach (var item in WireField.All(scope, ChildrenField)) row.TryEncode(signal.Encode, item);
                }
            }
        }
        catch (InvalidProtocolBufferException)
        {
            throw HttpRefusal.BadRequest(
                $"The body is not an OTLP export of {signal.Name} in Protobuf. For JSON, send Content-Type: application/json.");
        }
        catch (FormatException cause)
        {
            throw HttpRefusal.BadRequest($"A resource or a scope cannot be stored, because {cause.Message}.");
        }
    }

    /// <summary>OTLP has retired a field for scopes, whose items would be acknowledged and lost.</summary>
    private static void RequireKnownScopes(ArraySegment<byte> resource)
    {
        if (WireField.All(resource, ChildrenField).Any()) return;

        var other = WireField.Of(resource).FirstOrDefault(field => field is { Number: > SchemaUrlField, Bytes.Count: > 0 });
        if (other.Number > 0)
        {
            throw new FormatException($"it has field {other.Number} instead of {ChildrenField}. Use an exporter for OTLP 1");
        }
    }
}
