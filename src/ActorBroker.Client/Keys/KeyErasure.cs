using System.Buffers.Text;
using System.Globalization;
using ActorBroker.Kafka.Messages;
using ActorBroker.Messages;

namespace ActorBroker.Client;

/// <summary>What a partition's leader has appended for an erasure. It has the keys' hashes, and not their text.</summary>
internal sealed record ErasureReceipt(Guid TopicId, int Partition, byte[] Batches)
{
    /// <summary>The own name of the deleted topic that a copy's erasure has gone on to; null for the copy itself.</summary>
    public string? Origin { get; init; }

    public static ErasureReceipt Parse(string text) =>
        text.Split('.', 4) is [var id, var digits, var batches, .. var origin] && Guid.TryParse(id, out var topicId)
        && Base64Url.IsValid(batches) && int.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var partition)
            ? new(topicId, partition, Base64Url.DecodeFromChars(batches)) { Origin = origin.FirstOrDefault() }
            : throw new FormatException("This is not the ID of an erasure. Give the whole ID, as the erasure has returned it.");

    public override string ToString() =>
        $"{TopicId:N}.{Partition}.{Base64Url.EncodeToString(Batches)}{(Origin is null ? "" : $".{Origin}")}";
}

/// <summary>An erasure that is committed. Reads by key no longer return its records, and the cluster removes their bytes whether or not
/// anyone waits.</summary>
/// <remarks>Thread-safe. Its methods need Delete on the topic. They throw <see cref="BrokerException"/> if the topic was deleted, or has
/// lost the erasure together with other acknowledged writes.</remarks>
public sealed class KeyErasure
{
    private const int PauseStepsMax = 20;

    private static readonly TimeSpan NodeTimeout = TimeSpan.FromSeconds(10), PauseStep = TimeSpan.FromMilliseconds(50);

    private readonly BrokerAdmin _admin;
    private readonly string _topic;
    private readonly ErasureReceipt[] _receipts;

    internal KeyErasure(BrokerAdmin admin, string topic, ErasureReceipt[] receipts, long[] versions, IReadOnlyList<string> otherCopies) =>
        (_admin, _topic, _receipts, Versions, OtherCopies) = (admin, topic, receipts, versions, otherCopies);

    /// <summary>Lets another process follow the erasure, through <see cref="KeyStore.GetErasure"/>. It is safe in a URL, and has about 80
    /// characters for each key.</summary>
    public string Id => string.Join('~', _receipts.AsEnumerable());

    /// <summary>The highest erased version of each key, in the order of the keys; 0 for a key that was never written, and −1 if
    /// the topic has no key index.</summary>
    public IReadOnlyList<long> Versions { get; }

    /// <summary>Describes the copies that the erasure does not reach, such as backups and sinks.</summary>
    public IReadOnlyList<string> OtherCopies { get; }

    /// <summary>The own names of the deleted topics that it has gone on to.</summary>
    internal IEnumerable<string> Origins => _receipts.Select(receipt => receipt.Origin).OfType<string>().Distinct();

    /// <summary>Has every node remove the bytes now, also from its trash, and asks what is left.</summary>
    /// <returns>A sentence for each place that may still have them, such as a node that is down. Empty when they are gone.</returns>
    public async Task<IReadOnlyList<string>> GetPendingAsync(CancellationToken ct = default) =>
        // A replica that has answered first may since have been repaired from one that had yet to finish.
        await AskAllAsync(ct).ConfigureAwait(false) is [_, ..] pending ? pending : await AskAllAsync(ct).ConfigureAwait(false);

    /// <summary>Repeats <see cref="GetPendingAsync"/> until nothing is pending. It has no time limit, and waits for nodes that are
    /// down.</summary>
    /// <param name="progress">Gets each sentence once.</param>
    /// <param name="ct">Ends the wait, but not the erasure.</param>
    public async Task WaitAsync(IProgress<string>? progress = null, CancellationToken ct = default)
    {
        HashSet<string> reported = [];
        for (var round = 1; await GetPendingAsync(ct).ConfigureAwait(false) is [_, ..] pending; round++)
        {
            foreach (var sentence in pending.Where(reported.Add)) progress?.Report(sentence);
            await Task.Delay(PauseStep * Math.Min(round, PauseStepsMax), _admin.Options.Clock, ct).ConfigureAwait(false);
        }
    }

    /// <summary>Adds the erasure of the same keys in the deleted topic that this one was restored from.</summary>
    internal KeyErasure WithOrigin(KeyErasure origin)
    {
        var receipts = origin._receipts.Select(each => each with { Origin = each.Origin ?? TrashNames.OwnNameOf(origin._topic) });
        var copies = OtherCopies.Union(origin.OtherCopies).Where(copy => !Names(copy, _topic) && !Names(copy, origin._topic));
        return new(_admin, _topic, [.. _receipts, .. receipts], [.. Versions.Zip(origin.Versions, Math.Max)], [.. copies]);
    }

    internal KeyErasure WithCopy(string copy) => new(_admin, _topic, _receipts, [.. Versions], [.. OtherCopies, copy]);

    /// <summary>Whether one of <see cref="OtherCopies"/> stands for this topic.</summary>
    internal static bool Names(string copy, string topic) => copy.StartsWith($"the topic {topic}, ", StringComparison.Ordinal)
        || copy.Contains($" the keys in {topic} too", StringComparison.Ordinal);

    private static bool IsTransient(BrokerException failure) =>
        failure.IsRetriable || failure is BrokerTimeoutException or BrokerUnavailableException;

    /// <summary>Any node may once have had a replica. The metadata lists only those that are online, so each node names the rest.</summary>
    private async Task<IReadOnlyList<string>> AskAllAsync(CancellationToken ct)
    {
        int[] online;
        try
        {
            var cluster = await _admin.Brokers.RetryAsync(
                "Could not list the nodes", end => _admin.Brokers.MetadataAsync([], end), NodeTimeout, ct).ConfigureAwait(false);
            online = [.. cluster.Brokers.Select(broker => broker.NodeId).Order()];
        }
        catch (BrokerException failure) when (IsTransient(failure))
        {
            online = [];
        }

        var replies = await Task.WhenAll(online.SelectMany(_ => _receipts, (node, each) => AskAsync(node, each, ct))).ConfigureAwait(false);
        return online.Length == 0 ? ["no node responds"] :
        [
            .. replies.Select(reply => reply.Pending).OfType<string>(),
            .. replies.SelectMany(reply => reply.Nodes).Except(online).Select(node => $"node {node} is offline: start or decommission it"),
        ];
    }

    private async Task<(string? Pending, List<int> Nodes)> AskAsync(int node, ErasureReceipt receipt, CancellationToken ct)
    {
        var name = new TopicPartition(receipt.Origin ?? _topic, receipt.Partition);
        var request = new DeleteRecordsRequest { CheckErasure = new() { TopicId = receipt.TopicId, Receipts = receipt.Batches } };
        var failure = $"Could not follow the erasure in {name} on node {node}";
        try
        {
            var reply = await _admin.Brokers.RetryAsync(failure, async end =>
            {
                var connection = await _admin.Brokers.ConnectToNodeAsync(new NodeId(node), end).ConfigureAwait(false);
                return await KeyEraser.RequestAsync(_admin, connection, name, request, failure, end).ConfigureAwait(false);
            }, NodeTimeout, ct).ConfigureAwait(false);
            return (reply.Reason is null ? null : $"{name} on node {node}: {reply.Reason}", reply.Nodes);
        }
        catch (BrokerException cause) when (IsTransient(cause))
        {
            return ($"{name} on node {node}: it does not respond", []);
        }
    }
}
