using System.ComponentModel;
using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.WebConsole.Http;

namespace ActorBroker.WebConsole.Api;

internal enum ResetTarget
{
    Beginning,
    End,
    Time,
    Offset,
    Shift,
}

[SchemaName("ResetWish")]
internal sealed record ResetRequest(
    ResetTarget To,
    [property: Description("For time: the first record from then on.")] DateTimeOffset? Time = null,
    [property: Description("For offset: the target. For shift: the distance, negative to rewind.")] long? Number = null,
    [property: Description("Omit for all partitions.")] int? Partition = null);

internal sealed record ResetStep(
    int Partition, [property: Description("Absent if the group has no committed offset.")] long? From, long To, long End);

internal sealed record ResetPlan(
    ResetStep[] Steps,
    [property: Description("Active members, which must stop first.")] int Members,
    [property: Description("Partitions without a leader, which stay as they are.")] int[] Offline);

/// <summary>Resets a group's offsets in two steps: a dry run, and then exactly the offsets that it showed.</summary>
internal static class OffsetsApi
{
    public static async Task<ResetPlan> PlanAsync(ApiCall call, ResetRequest request)
    {
        var (topic, image) = (call.Topic(), call.Image);
        if (request is { To: ResetTarget.Time, Time: null } || request.Time < DateTimeOffset.UnixEpoch)
        {
            throw Refusal.BadRequest("Give a time from 1970 on.");
        }

        if (request is { To: ResetTarget.Offset or ResetTarget.Shift, Number: null }) throw Refusal.BadRequest("Give a number.");
        if (request.Partition is { } number && topic.Partition(number) is null)
        {
            throw Refusal.BadRequest($"Topic {topic.Name} has no partition {number}.");
        }

        var isLed = topic.Partitions.Where(each => (request.Partition ?? each.Number) == each.Number)
            .ToLookup(each => image.LeaderOf(each) != NodeId.None, each => each.Number);
        TopicPartition[] partitions = [.. isLed[true].Select(each => new TopicPartition(topic.Name, each))];
        var group = await GroupsApi.FindAsync(call);
        var committed = group?.ProtocolType == ShareGroupAdmin.ProtocolType
            ? await StartOffsetsAsync(call)
            : await call.Admin.GroupOffsetsAsync(call["group"], partitions, ct: call.Ct);
        var starts = await call.Admin.OffsetsAsync(partitions, OffsetSpec.Earliest, ct: call.Ct);
        var ends = await call.Admin.OffsetsAsync(partitions, OffsetSpec.Latest, ct: call.Ct);
        var timed = request.To == ResetTarget.Time
            ? await call.Admin.OffsetsAsync(partitions, OffsetSpec.AtTimestamp(request.Time!.Value), ct: call.Ct)
            : null;
        var steps = partitions.Where(each => request.To != ResetTarget.Shift || committed.ContainsKey(each)).Select(Step);
        return new ResetPlan([.. steps], group?.Members.Length ?? 0, [.. isLed[false]]);

        ResetStep Step(TopicPartition partition)
        {
            var (from, start, end) =
                (committed.GetValueOrDefault(partition)?.Offset.Value, starts[partition].Offset.Value, ends[partition].Offset.Value);
            Int128 wanted = request.To switch
            {
                ResetTarget.Beginning => start,
                ResetTarget.End => end,
                ResetTarget.Time => timed![partition].Offset.Value is >= 0 and var found ? found : end,
                ResetTarget.Offset => request.Number!.Value,
                ResetTarget.Shift => (Int128)from!.Value + request.Number!.Value,
            };
            return new ResetStep(partition.Partition, from, (long)Int128.Clamp(wanted, Math.Min(start, end), end), end);
        }
    }

    public static async Task SetAsync(ApiCall call, Dictionary<int, long> offsets)
    {
        var topic = call.Topic();
        if (offsets.Count == 0 || offsets.Any(each => topic.Partition(each.Key) is null || each.Value < 0))
        {
            throw Refusal.BadRequest(
                $"Give offsets from 0 on for partitions from 0 to {topic.Partitions.Length - 1}, such as {{\"0\": 17}}.");
        }

        var ends = await call.Admin.OffsetsAsync(
            [.. offsets.Keys.Select(each => new TopicPartition(topic.Name, each))], OffsetSpec.Latest, ct: call.Ct);
        if (ends.FirstOrDefault(each => offsets[each.Key.Partition] > each.Value.Offset.Value) is { Value: { } end } beyond)
        {
            throw Refusal.BadRequest(
                $"{beyond.Key} ends at offset {end.Offset}: the group cannot resume at {offsets[beyond.Key.Partition]}.");
        }

        call.Details = string.Join(", ", offsets.Select(each => $"{each.Key} to {each.Value}"));
        var wanted = offsets.ToDictionary(each => new TopicPartition(topic.Name, each.Key), each => new Offset(each.Value));
        await ((await GroupsApi.FindAsync(call))?.ProtocolType == ShareGroupAdmin.ProtocolType
            ? call.Admin.AlterShareGroupOffsetsAsync(call["group"], wanted, ct: call.Ct)
            : call.Admin.AlterGroupOffsetsAsync(call["group"], wanted, ct: call.Ct));
    }

    /// <summary>A share group's start offsets, in the form of committed ones.</summary>
    public static async Task<IReadOnlyDictionary<TopicPartition, CommittedOffset>> StartOffsetsAsync(ApiCall call) =>
        (await call.Admin.ShareGroupOffsetsAsync(call["group"], ct: call.Ct))
            .ToDictionary(each => each.Key, each => new CommittedOffset(each.Value.Start, LeaderEpoch.None, ""));
}
