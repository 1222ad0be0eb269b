using System.Text.Json;
using ActorBroker.Registry.Codecs;

namespace ActorBroker.Ingest.Tracking;

/// <summary>The context of a batch. Each event gets those of its members that the event's own context lacks.</summary>
/// <param name="json">An object, or empty if the batch has no context.</param>
internal sealed class BatchContext(ReadOnlyMemory<byte> json)
{
    private readonly List<(string Name, Range Member)>? _members = json.IsEmpty ? null : MembersOf(json.Span);

    public bool IsEmpty => json.IsEmpty;

    /// <param name="own">An object, or empty if the event has no context.</param>
    public void WriteMerged(ReadOnlySpan<byte> own, WireOutput to)
    {
        if (_members is null || own.IsEmpty)
        {
            to.Bytes(own.IsEmpty ? json.Span : own);
            return;
        }

        var names = MembersOf(own).Select(member => member.Name).ToHashSet();
        to.Bytes(own[..^1]);
        foreach (var (name, member) in _members)
        {
            if (!names.Add(name)) continue;
            if (names.Count > 1) to.Bytes(","u8);
            to.Bytes(json.Span[member]);
        }

        to.Bytes("}"u8);
    }

    /// <exception cref="HttpRefusal">It is nested too deeply.</exception>
    private static List<(string Name, Range Member)> MembersOf(ReadOnlySpan<byte> context)
    {
        List<(string, Range)> members = [];
        var reader = new Utf8JsonReader(context, new JsonReaderOptions { MaxDepth = RecordSet.DepthMax });
        try
        {
            for (reader.Read(); reader.Read() && reader.TokenType == JsonTokenType.PropertyName;)
            {
                var (name, start) = (reader.GetString()!, (int)reader.TokenStartIndex);
                reader.Skip();
                members.Add((name, start..(int)reader.BytesConsumed));
            }
        }
        catch (JsonException)
        {
            throw HttpRefusal.BadRequest($"The batch's context is nested more than {RecordSet.DepthMax} levels deep. Flatten it.");
        }

        return members;
    }
}
