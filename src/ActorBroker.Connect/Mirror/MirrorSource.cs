using System.Runtime.CompilerServices;
using ActorBroker.Client;
using ActorBroker.Client.Connectors;

namespace ActorBroker.Connect.Mirror;

/// <summary>Copies topics, their settings and committed offsets from another cluster. It never writes to the source.</summary>
internal sealed class MirrorSource(ConnectorContext context) : BuiltInSource
{
    private const int AlarmsShown = 5;
    private static readonly TimeSpan IdlePause = TimeSpan.FromMilliseconds(100);
    private readonly MirrorSettings _settings = new(context);

    protected override async IAsyncEnumerable<SourceBatch> ReadAsync(StateView positions, [EnumeratorCancellation] CancellationToken ct)
    {
        using var source = new BrokerAdmin(_settings.Source);
        var offsets = new MirrorOffsets(positions);
        var topics = new TopicMirror(source, context.Client.Admin, _settings, offsets);
        var records = new RecordMirror(source, _settings, offsets);
        var groups = new GroupMirror(source, context.Client.Admin, _settings, offsets);
        while (true)
        {
            var mirrored = await topics.AlignAsync(ct);
            await groups.SyncAsync(mirrored, ct);
            offsets.Alarm("groups", groups.Error is { } failure ? context.Settings.WithoutSecrets(failure) : null);
            yield return offsets.TakeBatch();
            var alignedAt = context.Clock.GetTimestamp();
            do
            {
                await records.FillAsync(mirrored, ct);
                if (offsets.Batch.Positions.Count > 0) yield return offsets.TakeBatch();
                else await Task.Delay(IdlePause, context.Clock, ct);
            }
            while (context.Clock.GetElapsedTime(alignedAt) < _settings.Interval && !groups.IsBehind);
        }
    }

    protected override async Task<ConnectorLag?> MeasureAsync(StateView positions, CancellationToken ct)
    {
        using var source = new BrokerAdmin(_settings.Source);
        var (offsets, topics) = (new MirrorOffsets(positions), await _settings.TopicsAsync(source, ct));
        var alarms = _settings.Unmatched(topics).Select(pattern => $"the source has no topic {pattern} yet").Concat(offsets.Alarms);
        var alarm = string.Join("; ", alarms.Take(AlarmsShown)) is [_, ..] text ? text : null;
        if (Partitions.Of(topics) is not [_, ..] partitions) return new(0, "records", alarm);
        var starts = await source.OffsetsAsync(partitions, OffsetSpec.Earliest, ct: ct);
        var ends = await source.OffsetsAsync(partitions, OffsetSpec.CommittedEnd, ct: ct);
        return new(
            partitions.Sum(each => Math.Max(0, ends[each].Offset - (offsets.NextOf(each) ?? starts[each].Offset))), "records", alarm);
    }
}
