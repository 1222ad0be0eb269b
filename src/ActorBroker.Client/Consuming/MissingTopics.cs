using ActorBroker.Client.Cluster;
using Akka.Event;

namespace ActorBroker.Client.Consuming;

/// <summary>Warns about subscribed topics that do not exist. A group waits for them without an error, which hides a typo or a deletion.
/// </summary>
/// <remarks>Owner: a consumer's engine. <see cref="Problem"/> is thread-safe.</remarks>
internal sealed class MissingTopics
{
    /// <summary>Leaves time for the first assignment, and for a producer that creates the topic at startup.</summary>
    public static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(3);

    private volatile string[] _missing = [];
    private string[] _unassigned = [];
    private Task _checking = Task.CompletedTask;

    /// <summary>The warning for a topic that is missing now, or null.</summary>
    public string? Problem { get; private set; }

    /// <summary>Asks a broker only about topics that are in doubt, so a member that has no work sends nothing.</summary>
    /// <param name="assigned">The topics of which the member has a partition.</param>
    public void Check(
        ClusterAccess cluster, string group, IReadOnlyCollection<string> subscribed, IEnumerable<string> assigned, ILoggingAdapter log)
    {
        if (!_checking.IsCompleted)
        {
            return;
        }

        (var before, _unassigned) = (_unassigned, [.. subscribed.Except(assigned)]);
        string[] inDoubt = [.. _unassigned.Except(before).Union(_missing).Union(subscribed.Where(cluster.View.IsMissing))];
        if (inDoubt.Length > 0)
        {
            _checking = CheckAsync(cluster, group, inDoubt, log);
        }
    }

    private static string Describe(string topic, string group) =>
        $"Topic {topic} does not exist. Group {group} waits for it: create it, or correct the name.";

    private async Task CheckAsync(ClusterAccess cluster, string group, string[] topics, ILoggingAdapter log)
    {
        try
        {
            var view = await cluster.RefreshAsync(topics, createMissing: false, cluster.View.Number, default).ConfigureAwait(false);
            var missing = Array.FindAll(
                topics, topic => view.Topics.GetValueOrDefault(topic) is null or { Error: SessionError.UnknownTopicOrPartition });
            foreach (var topic in missing.Except(_missing))
            {
                log.Warning("{0}", Describe(topic, group));
            }

            (_missing, Problem) = (missing, missing is [var first, ..] ? Describe(first, group) : null);
        }
        catch (BrokerException)
        {
            _unassigned = [];    // asks again; the client logs unreachable brokers itself
        }
    }
}
