using System.ComponentModel;
using ActorBroker.Client;
using ActorBroker.Messages;
using ActorBroker.Messages.Delivery;
using ActorBroker.Sessions.Authorization;
using ActorBroker.WebConsole.Http;
using ActorBroker.WebConsole.Records;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.WebConsole.Api;

[SchemaName("LetterView")]
internal sealed record LetterView(
    [property: Description("PARTITION@OFFSET in its topic.")] string Id,
    [property: Description("With its original headers only.")] RecordView Record,
    string? Reason,
    string? Exception,
    string? Origin,
    [property: Description("The source topic, if the record came from one.")] string? SourceTopic,
    int? Attempts,
    [property: Description("When it became a dead letter.")] DateTimeOffset? Time,
    bool IsReplayed);

[SchemaName("LettersView")]
internal sealed record DeadLettersView(
    [property: Description("The most frequent reasons among pending dead letters; <id> stands for words with digits.")]
    DeadLetterReason[] Reasons,
    [property: Description("Pending dead letters with the requested reason. Counting ends at 100,000.")] int Count,
    LetterView[] Letters,
    bool HasMore,
    [property: Description("The group's retry topic; absent if there is no group.")] string? ReplayTopic,
    bool MayReplay,
    [property: Description("Where the counted dead letters came from. Present with origins=true.")] DeadLetterOrigin[]? Origins);

[SchemaName("ReplayWish")]
internal sealed record ReplayRequest(
    [property: Description("Filter by one of the counted reasons.")] string? Reason = null,
    [property: Description("Only those that came from this topic.")] string? Origin = null,
    [property: Description("Replay at most this many.")] int? Limit = null,
    [property: Description("Begin after this id, as the previous response has it in stoppedAt.")] string? After = null);

[SchemaName("LetterEdit")]
internal sealed record DeadLetterEdit(
    [property: Description("Replaces its value.")] BytesInput? Value = null,
    [property: Description("It is replayed without a value.")] bool IsTombstone = false,
    [property: Description("Replay even if already replayed.")] bool IsAgain = false);

internal sealed record Replayed(
    long Count,
    [property: Description("False: the request timed out, or reached its limit. Repeat it to resume.")] bool IsDone,
    [property: Description("The id of the last dead letter, if the limit was reached.")] string? StoppedAt = null);

/// <summary>Records that groups, streams and connectors could not process.</summary>
internal static class DeadLettersApi
{
    private const int ShownMax = 50;
    private const int ReasonsMax = 20;
    private static readonly TimeSpan ReplayTimeMax = TimeSpan.FromSeconds(20);

    public static readonly Parameter[] Query =
    [
        new("reason", "Filter by one of the counted reasons."),
        new("after", "The id of the last dead letter of the previous page."),
        new("replayed", "Include replayed dead letters.", "boolean"),
        new("origins", "Also count the pending dead letters by the topic that they came from.", "boolean"),
    ];

    public static async Task<DeadLetterTopic[]> ListAsync(ApiCall call)
    {
        using var permit = call.Services.Searches.Take(call.Caller.RateLimitedUser);
        return [.. (await call.Admin.ListDeadLetterTopicsAsync(call.Ct)).Where(topic => call.Caller.MayRead(topic.Name))];
    }

    public static async Task<DeadLettersView> ReadAsync(ApiCall call)
    {
        using var permit = call.Services.Searches.Take(call.Caller.RateLimitedUser);
        var topic = TopicOf(call);
        var filter = new DeadLetterFilter
        {
            ReasonMatches = ReasonPatterns.Matching(call.Query("reason")),
            After = call.Query("after") is { } after ? IdOf(after) : null,
            WithReplayed = call.Query<bool>("replayed") == true,
        };
        var (viewer, letters) = (new RecordViewer(call, RecordViewer.ListedBytesMax), new List<LetterView>());
        await foreach (var letter in call.Admin.ReadDeadLettersAsync(topic, filter, call.Ct).Take(ShownMax + 1))
        {
            letters.Add(await ViewOfAsync(letter with { Exception = null }, viewer));
        }

        var reasons = await call.Admin.DeadLetterReasonsAsync(topic, ct: call.Ct);
        var count = reasons.Where(each => filter.ReasonMatches(each.Reason)).Sum(each => each.Count);
        var origins = call.Query<bool>("origins") != true ? null : await call.Admin.DeadLetterOriginsAsync(
            topic, new DeadLetterFilter { ReasonMatches = filter.ReasonMatches }, DeadLetterAdmin.CountedMax, call.Ct);
        return new DeadLettersView(
            [.. ReasonPatterns.Merge(reasons).Take(ReasonsMax)], count, [.. letters.Take(ShownMax)], letters.Count > ShownMax,
            DeadLetterAdmin.ReplayTopicOf(topic), call.Caller.MayWrite(topic + InternalNames.ReplayedSuffix), origins);
    }

    public static async Task<LetterView> ShowAsync(ApiCall call) =>
        await ViewOfAsync(await FindAsync(call), new RecordViewer(call, RecordViewer.FullViewBytesMax));

    public static async Task ReplayOneAsync(ApiCall call, DeadLetterEdit edit)
    {
        var (letter, target) = (await FindAsync(call), TargetOf(call));
        if (letter.IsReplayed && !edit.IsAgain)
        {
            throw new Refusal(
                StatusCodes.Status409Conflict, $"Dead letter {letter.Id} was replayed before. Set isAgain to send it once more.");
        }

        call.Details = edit.Value is not null || edit.IsTombstone ? "edited" : "";
        var value = edit.IsTombstone ? null : await BytesInput.EncodeAsync(call, edit.Value) ?? letter.Value;
        await call.Admin.ReplayDeadLetterAsync(letter with { Value = value }, target, call.Ct);
    }

    public static async Task<Replayed> ReplayAllAsync(ApiCall call, ReplayRequest request)
    {
        using var permit = call.Services.Searches.Take(call.Caller.RateLimitedUser);
        var (topic, target, progress) = (TopicOf(call), TargetOf(call), new ReplayProgress(call));
        if (request.Limit < 1) throw Refusal.BadRequest($"limit is {request.Limit}: give 1 or more.");
        if (await call.Admin.HasDatabaseChangesAsync(topic, call.Ct))
        {
            throw new Refusal(StatusCodes.Status409Conflict, $"{topic} has changes of a database, and a replay would undo later changes "
                + "of their rows. Have the connector read the table again, or replay one by one those that are safe.");
        }

        var filter = new DeadLetterFilter
        {
            ReasonMatches = ReasonPatterns.Matching(request.Reason),
            ReturnTopic = request.Origin,
            After = request.After is { } after ? IdOf(after) : null,
        };
        try
        {
            var (count, stoppedAt) =
                await call.Admin.ReplaySomeAsync(topic, filter, target, request.Limit ?? long.MaxValue, progress, call.Ct);
            return new Replayed(count, IsDone: stoppedAt is null, stoppedAt?.ToString());
        }
        catch (TimeoutException)
        {
            return new Replayed(progress.Count, IsDone: false);
        }
    }

    private static string TopicOf(ApiCall call) => DeadLetterAdmin.IsDeadLetterTopic(call.Topic().Name)
        || (bool.TryParse(call.Topic().Configs.GetValueOrDefault(ShareSettingNames.AcceptsDeadLetters), out var accepts) && accepts)
        ? call["topic"]
        : throw Refusal.NotFound(
            $"Topic {call["topic"]} has no dead letters: such topics are called GROUP.dead-letters, or NAME-dead-letters.");

    private static DeadLetterId IdOf(string text) =>
        DeadLetterId.Parse(text) ?? throw Refusal.BadRequest("The id of a dead letter is PARTITION@OFFSET, such as 0@17.");

    private static async Task<DeadLetter> FindAsync(ApiCall call) =>
        await call.Admin.FindDeadLetterAsync(TopicOf(call), IdOf(call["id"]), call.Ct)
            ?? throw Refusal.NotFound("There is no such dead letter, or not any more.");

    private static string TargetOf(ApiCall call)
    {
        var (target, replayedTopic) = (RecordsApi.Writable(call, call.Topic("target")).Name, call["topic"] + InternalNames.ReplayedSuffix);
        if (call.Image.Topic(replayedTopic) is null)
        {
            call.Demand(new RequiredPermission(AccessOperation.Create, ResourceKind.Topic, replayedTopic, OrOnCluster: true));
        }

        return target == call["topic"] ? throw Refusal.BadRequest("Dead letters cannot be replayed to their own topic.") : target;
    }

    private static async Task<LetterView> ViewOfAsync(DeadLetter letter, RecordViewer viewer)
    {
        var record = new StoredRecord(
            letter.Id.Partition, letter.Id.Offset.Value, letter.TimestampMs, letter.Key, letter.Value, letter.Headers);
        return new LetterView(
            letter.Id.ToString(), await viewer.ShowAsync(record), Shorten(letter.Reason, 1000), Shorten(letter.Exception, 20_000),
            Shorten(letter.Origin, 300),
            Shorten(letter.Source?.TopicPartition.Topic, 300), letter.Attempts, letter.Time, letter.IsReplayed);

        static string? Shorten(string? text, int lengthMax) => text is null ? null : MessageFormat.Shorten(text, lengthMax);
    }

    /// <summary>Ends a long replay at a point where every sent record is marked as replayed, so that the next request sends nothing
    /// twice.</summary>
    private sealed class ReplayProgress(ApiCall call) : IProgress<long>
    {
        private readonly long _startedAt = call.Services.Host.Clock.GetTimestamp();

        public long Count { get; private set; }

        public void Report(long value)
        {
            (Count, call.Details) = (value, MessageFormat.Count(value, "dead letter"));
            if (value > 0 && call.Services.Host.Clock.GetElapsedTime(_startedAt) > ReplayTimeMax) throw new TimeoutException();
        }
    }
}
