using System.Globalization;
using ActorBroker.Cli.Administration;
using ActorBroker.Cli.Input;
using ActorBroker.Client;

namespace ActorBroker.Cli.Commands.Records;

/// <summary>Where reading begins.</summary>
internal sealed record ConsumeStart(ConsumeStart.Kind From, long Value = 0)
{
    public enum Kind { Beginning, End, Offset, Time }

    /// <param name="option">The name of the option that gave <paramref name="from"/>, for errors.</param>
    /// <exception cref="UsageException">The value is neither a known word nor an offset, or several options are given.</exception>
    public static ConsumeStart Parse(string? from, long? offset, string? timestamp, DateTimeOffset now, string option = "--from")
    {
        var given = (from is null ? 0 : 1) + (offset is null ? 0 : 1) + (timestamp is null ? 0 : 1);
        if (given > 1) throw new UsageException("--from, --offset and --timestamp are mutually exclusive: give one of them");
        if (offset is { } number) return new ConsumeStart(Kind.Offset, number);
        if (timestamp is not null) return new ConsumeStart(Kind.Time, Times.Timestamp(timestamp, now));
        return from switch
        {
            null or "beginning" => new ConsumeStart(Kind.Beginning),
            "end" => new ConsumeStart(Kind.End),
            _ when long.TryParse(from, NumberStyles.None, CultureInfo.InvariantCulture, out var value) =>
                new ConsumeStart(Kind.Offset, value),
            _ => throw new UsageException($"{option} '{from}' is not beginning, end or an offset from 0 on"),
        };
    }

    /// <summary>The start offset of each partition. An offset out of range is clamped, or is an error if there is only one
    /// partition.</summary>
    /// <param name="ends">Where each partition ends now.</param>
    public async Task<IReadOnlyDictionary<int, long>> FindAsync(
        BrokerAdmin admin, string topic, IReadOnlyDictionary<int, long> ends, CancellationToken cancellationToken)
    {
        var partitions = ends.Keys.ToArray();
        switch (From)
        {
            case Kind.End:
                return ends;
            case Kind.Offset:
                var starts = await admin.OffsetsAsync(topic, partitions, OffsetSpec.Earliest, cancellationToken);
                if (partitions is [var only] && (Value < starts[only] || Value > ends[only]))
                {
                    throw new CliException(
                        $"partition {only} has no offset {Value}: it begins at {starts[only]} and ends before {ends[only]}");
                }

                return partitions.ToDictionary(partition => partition, partition => Math.Clamp(Value, starts[partition], ends[partition]));
            case Kind.Time:
                var found = await admin.OffsetsAsync(
                    topic, partitions, OffsetSpec.AtTimestamp(DateTimeOffset.FromUnixTimeMilliseconds(Value)), cancellationToken);
                return found.ToDictionary(at => at.Key, at => at.Value < 0 ? ends[at.Key] : at.Value);
            case Kind.Beginning:
            default:
                return await admin.OffsetsAsync(topic, partitions, OffsetSpec.Earliest, cancellationToken);
        }
    }
}
