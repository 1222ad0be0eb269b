using System.ComponentModel;
using ActorBroker.Backup;
using ActorBroker.Backup.Trash;
using ActorBroker.Messages;
using ActorBroker.Sessions.Authorization;
using ActorBroker.WebConsole.Http;

namespace ActorBroker.WebConsole.Api;

internal sealed record TrashEntryView(
    string Id,
    string? Topic,
    [property: Description("deleted, retention, set-aside, tail, rollback, unknown-objects, possible-loss or unchecked-records.")]
    string Kind,
    DateTimeOffset? Since,
    [property: Description("Absent if it stays until it is purged.")] DateTimeOffset? Until,
    string? Reason,
    [property: Description("The disk space of all replicas. Absent if it is unknown.")] long? Bytes,
    [property: Description("The number of offsets. Absent if it is unknown.")] long? Records,
    [property: Description("The number of partitions that have data in the entry. Absent if it is unknown.")] int? Partitions);

internal sealed record TrashRestoreRequest([property: Description("The name of the new topic.")] string Topic, bool AcceptLoss = false);

internal sealed record TrashRestoreProgress(
    [property: Description("If false, repeat the request to continue.")] bool IsComplete, long Offsets, long OffsetsTotal, string[] Losses);

/// <summary>The trash.</summary>
internal static class TrashApi
{
    /// <summary>One request copies for this long, so that the page can show the progress.</summary>
    private static readonly TimeSpan CopyTime = TimeSpan.FromSeconds(5);

    public static readonly Parameter[] ListQuery =
        [.. ApiCall.Paging, new("internal", "false leaves out internal topics that were deleted.", "boolean")];

    public static async Task<Page<TrashEntryView>> ListAsync(ApiCall call)
    {
        var (isWanted, withInternal) = (call.Filter(), call.Query<bool>("internal") != false);
        var list = await call.Admin.ListTrashAsync("", call.Ct);
        var usage = await TrashUsage.ReadAsync(call.Admin, list, call.Ct);
        var items = VisibleIn(list, call).Where(item => withInternal || !(item.IsDeliberate && InternalNames.HasPrefix(item.Entry.Topic)));
        return call.PageOf(items.Select(item => item.Entry).Where(entry => isWanted(entry.Topic)), entry =>
            new TrashEntryView(
                entry.EntryId, OrNull(entry.Topic), entry.Kind, TimeOf(entry.AtMs), TimeOf(entry.ExpiresAtMs), OrNull(entry.Reason),
                usage.BytesOf(entry.EntryId), usage.RecordsOf(entry.EntryId), usage.PartitionsOf(entry.EntryId)));

        static string? OrNull(string text) => text.Length > 0 ? text : null;

        static DateTimeOffset? TimeOf(long ms) => ms > 0 ? DateTimeOffset.FromUnixTimeMilliseconds(ms) : null;
    }

    public static async Task PurgeAsync(ApiCall call) =>
        await call.Admin.PurgeTrashAsync(await FindAsync(call, AccessOperation.Delete), call.Ct);

    public static async Task<TrashRestoreProgress> RestoreAsync(ApiCall call, TrashRestoreRequest request)
    {
        if (Topics.TopicNames.Validate(request.Topic) is { } problem) throw Refusal.BadRequest($"The name cannot be used: {problem}.");
        var item = await FindAsync(call, AccessOperation.Read);
        call.Details += $" as {request.Topic}";
        call.Demand(new(AccessOperation.Create, ResourceKind.Topic, request.Topic, OrOnCluster: true));
        if (Messages.Delivery.RetryTopics.GroupOf(request.Topic) is { } retrying)
        {
            call.Demand(new(AccessOperation.Write, ResourceKind.Topic, Messages.Delivery.RetryTopics.DeadLettersOf(retrying)));
        }

        using var pause = CancellationTokenSource.CreateLinkedTokenSource(call.Ct);
        var (clock, startedAt) = (call.Services.Host.Clock, call.Services.Host.Clock.GetTimestamp());
        var restore = new TrashRestore(call.Admin, item, request.Topic)
        {
            AcceptsLoss = request.AcceptLoss,
            Advice = RestoreAdvice.ForConsole,
            MayRestoreGroup = group => call.Caller.HasPermission(new RequiredPermission(AccessOperation.Read, ResourceKind.Group, group)),
            Progress = _ =>
            {
                if (clock.GetElapsedTime(startedAt) > CopyTime) pause.Cancel();
            },
        };
        if (!restore.Undeletes)
        {
            call.Demand(new(AccessOperation.Write, ResourceKind.Topic, request.Topic));
            call.Demand(new(AccessOperation.AlterConfigs, ResourceKind.Topic, request.Topic));
        }

        try
        {
            await restore.RunAsync(pause.Token);
            return ProgressOf(isComplete: true);
        }
        catch (OperationCanceledException) when (!call.Ct.IsCancellationRequested)
        {
            return ProgressOf(isComplete: false);
        }
        catch (BackupException refusal)
        {
            throw Refusal.BadRequest($"The topic is not restored: {refusal.Message}.");
        }

        TrashRestoreProgress ProgressOf(bool isComplete) =>
            new(isComplete, restore.OffsetsCopied, restore.OffsetsTotal, [.. restore.Losses]);
    }

    private static IEnumerable<TrashItem> VisibleIn(TrashList list, ApiCall call) => list.Items
        .Where(item => call.Caller.HasPermission(PermissionFor(item, AccessOperation.Describe, AccessOperation.Describe)));

    private static async Task<TrashItem> FindAsync(ApiCall call, AccessOperation operation)
    {
        var item = VisibleIn(await call.Admin.ListTrashAsync("", call.Ct), call).FirstOrDefault(each => each.Entry.EntryId == call["entry"])
            ?? throw Refusal.NotFound("The trash has no such entry.");
        call.Details = item.Entry.Topic;
        call.Demand(PermissionFor(item, operation, AccessOperation.Alter));
        return item;
    }

    private static RequiredPermission PermissionFor(TrashItem item, AccessOperation onTopic, AccessOperation onCluster) =>
        item.Entry.Topic.Length > 0 ? new(onTopic, ResourceKind.Topic, item.Entry.Topic) : RequiredPermission.OnCluster(onCluster);
}
