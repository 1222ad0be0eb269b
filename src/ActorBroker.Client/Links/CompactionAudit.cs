using System.Globalization;
using ActorBroker.Messages;
using ActorBroker.Messages.Connectors;

namespace ActorBroker.Client.Links;

/// <summary>Tracks up to which offsets a cluster link's copies of compacted topics are known to match the source, and runs a
/// <see cref="CompactionCheck"/> in the background wherever the link has not seen every offset itself.</summary>
/// <remarks>The link's stored status has an entry <c>checked TOPIC</c> with the copy's topic ID and an offset for each partition. A
/// lost entry only causes another check.</remarks>
internal sealed class CompactionAudit(BrokerAdmin source, BrokerAdmin target, IReadOnlyDictionary<string, string> previous)
{
    private static readonly StateFamily<CheckedTopic> Audited =
        LinkEntries.Audited.As<CheckedTopic>(new(text => CheckedTopic.Parse(text ?? ""), topic => $"{topic}"));

    /// <summary>After this time the checks pause, so that their progress is stored.</summary>
    private static readonly TimeSpan RoundMax = TimeSpan.FromSeconds(10);

    private readonly Dictionary<string, CheckedTopic> _topics = new StateView(previous).EntriesOf(Audited).ToDictionary();

    private readonly List<Check> _due = [];
    private Task<List<Check>>? _running;
    private volatile bool _hasProgressed;

    public Task Running => _running ?? Task.CompletedTask;

    /// <summary>Checks have ended with results for the status.</summary>
    public bool HasResults => _running is { IsCompleted: true } && _hasProgressed;

    public IEnumerable<KeyValuePair<string, string>> Entries => _topics.Select(topic => Audited[topic.Key].With(topic.Value));

    /// <summary>The offset up to which a status says that a partition of this copy is right.</summary>
    public static long CheckedOffsetIn(IReadOnlyDictionary<string, string> status, TopicSnapshot copy, int partition) =>
        new StateView(status)[Audited[copy.Name]] is var topic && topic.Id == copy.Description.Id
            ? topic.Offsets.ElementAtOrDefault(partition)
            : 0;

    /// <summary>Why the topic must not be copied any further, or null.</summary>
    public string? ProblemOf(string topic) => _topics.GetValueOrDefault(topic)?.Problem;

    /// <summary>Also forgets the copies that were deleted or promoted.</summary>
    public async Task TakeResultsAsync(ClusterSnapshot here)
    {
        if (_running is { IsCompleted: true })
        {
            foreach (var check in await _running)
            {
                check.Topic.Offsets[check.Partition.Partition] = check.From;
                check.Topic.Failure = check.Failure is null ? check.Topic.Failure : $"{check.Partition}: {check.Failure.Message}";
                check.Topic.Problem ??= check.Failure is LinkException ? check.Topic.Failure : null;
            }

            _running = null;
        }

        foreach (var name in _topics.Keys.Where(name => here.Topics.GetValueOrDefault(name) is not { } copy
            || copy.Description.Id != _topics[name].Id || copy is { LinkSourceId: "", Configs.Count: > 0 }).ToList())
        {
            _topics.Remove(name);
        }
    }

    /// <returns>The topic's progress. Its state is not reported as <c>Following</c> until everything that was copied has been
    /// checked.</returns>
    public TopicProgress UpdateProgress(TopicSnapshot copy, LinkedPartition[] partitions, TopicProgress progress)
    {
        var topic = _topics.GetValueOrDefault(copy.Name) ?? (_topics[copy.Name] = new CheckedTopic(copy.Description.Id, []));
        topic.Offsets.AddRange(Enumerable.Repeat(0L, Math.Max(0, partitions.Length - topic.Offsets.Count)));
        var isChecked = true;
        foreach (var (number, partition) in partitions.Index())
        {
            // Read Copied before GaplessFrom: a gap in the source's offsets is recorded in GaplessFrom before Copied moves past it.
            var (copied, known) = (partition.Copied, topic.Offsets[number]);
            if (copied >= 0 && (known >= copied || known >= partition.GaplessFrom))
            {
                topic.Offsets[number] = copied;
            }
            else if (copied >= 0)
            {
                isChecked = false;
                if (partition is { HasCaughtUp: true, Problem: null })
                {
                    _due.Add(new Check(topic, partition.Name, known, copied, partition.SourceTopic));
                }
            }
        }

        topic.Failure = isChecked ? null : topic.Failure;
        return isChecked || progress.State != LinkState.Following ? progress
            : topic.Failure is { } failure ? (progress with { State = LinkState.Retrying }).WithNote($"could not compare {failure}")
            : (progress with { State = LinkState.Copying }).WithNote("checking that the source's cleaner has not overtaken the link");
    }

    public void StartChecks(CancellationToken ct)
    {
        _running ??= _due.Count > 0 ? RunAsync([.. _due], ct) : null;
        _due.Clear();
    }

    private async Task<List<Check>> RunAsync(Check[] due, CancellationToken ct)
    {
        List<Check> done = [];
        var (clock, startedAt) = (target.Options.Clock, target.Options.Clock.GetTimestamp());
        foreach (var check in due.TakeWhile(_ => clock.GetElapsedTime(startedAt) < RoundMax))
        {
            try
            {
                var checking = new CompactionCheck(source, target, check.Original, check.Partition).RunAsync(check.From, check.End, ct);
                done.Add(check with { From = await checking });
            }
            catch (BrokerException failure)
            {
                done.Add(check with { Failure = failure });
            }
        }

        _hasProgressed = done.Exists(check => check.From == check.End || check.Failure is LinkException);
        return done;
    }

    private sealed record Check(CheckedTopic Topic, TopicPartition Partition, long From, long End, TopicSnapshot Original)
    {
        public BrokerException? Failure { get; init; }
    }

    private sealed class CheckedTopic(Guid id, List<long> offsets)
    {
        public Guid Id => id;

        public List<long> Offsets => offsets;

        /// <summary>Why the last check did not pass.</summary>
        public string? Failure { get; set; }

        /// <summary>How the copy differs from the source. This is not stored, because the check finds the difference again after a
        /// restart.</summary>
        public string? Problem { get; set; }

        public static CheckedTopic Parse(string text) => text.Split(' ') is [var first, var list] && Guid.TryParse(first, out var id)
            ? new(id, [.. list.Split(',').Select(each => long.TryParse(each, CultureInfo.InvariantCulture, out var offset) ? offset : 0)])
            : new(Guid.Empty, []);

        public override string ToString() => $"{id:N} {string.Join(',', offsets)}";
    }
}
