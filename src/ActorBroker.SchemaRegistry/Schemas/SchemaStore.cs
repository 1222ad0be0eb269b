using ActorBroker.Client;
using ActorBroker.Client.Connectors;
using ActorBroker.Connect.Schemas;
using ActorBroker.Log;
using ActorBroker.Messages;
using Akka.Actor;

namespace ActorBroker.Registry.Schemas;

/// <summary>Stores the registry in its topic, with optimistic concurrency instead of a leader: a node appends its change, reads the topic,
/// and retries if another node's change came first.</summary>
/// <remarks>Thread-safe. It reads the topic only on demand.</remarks>
internal sealed class SchemaStore(BrokerClient client, ActorSystem? system, Func<Guid> newId)
{
    private static readonly TopicPartition Partition = new(SchemaRegistry.Topic, 0);
    private readonly BrokerClient _client = client;
    private readonly SerialExecutor _reading = new(system);
    private readonly SerialExecutor _deciding = new(system);

    /// <summary>Accessed only by jobs of <see cref="_reading"/>.</summary>
    private (Guid Topic, long Next, RegistryState State) _known = (Guid.Empty, 0, new());

    /// <summary>Returns a state that includes every change that any node has acknowledged.</summary>
    public Task<RegistryState> ReadAsync(CancellationToken ct) => _reading.RunAsync(() => CatchUpAsync(ct), ct);

    /// <summary>Runs a query that parses schemas. Such queries run one at a time, so that together they use at most one core.</summary>
    public Task<T> ExamineAsync<T>(Func<RegistryState, T> examine, CancellationToken ct) =>
        _deciding.RunAsync(async () => examine(await ReadAsync(ct)), ct);

    /// <param name="decide">Called again until its change is accepted, or it returns no change.</param>
    public Task<Decision> ChangeAsync(Func<RegistryState, Decision> decide, CancellationToken ct) => _deciding.RunAsync(
        async () =>
        {
            while (true)
            {
                var state = await ReadAsync(ct);
                var decision = decide(state);
                if (decision.Change is not { } change || await TryAsync(change with { Number = state.History.Count }, state, ct))
                {
                    return decision;
                }
            }
        },
        ct);

    private async Task<bool> TryAsync(RegistryChange change, RegistryState before, CancellationToken ct)
    {
        if (change.Number == 0)
        {
            // A client may have auto-created the topic with the default retention, which would delete schemas.
            await _client.Admin.AlterConfigsAsync(
                Partition.Topic, new Dictionary<string, string> { ["cleanup.policy"] = "compact" }, ct: ct);
        }

        var fillsGap = change is VersionAdded { Text: not null } added && added.Id <= before.LastId;
        // The token identifies this attempt. It is part of the keys of its records, and shows afterwards whether this change or a
        // concurrent one was accepted.
        var token = (fillsGap ? RegistryState.ImportedToken : "") + newId().ToString("N");
        await using var producer = _client.CreateProducer<string, byte[]>(
            new() { Acks = ProducerAcks.All, CloseTimeout = TimeSpan.FromSeconds(1) });
        if (change is VersionAdded { Text: { } text }) await WriteAsync(RegistryState.TextKeyOf(token), RegistryJson.Write(text));
        await WriteAsync(RegistryState.ChangeKey + token, RegistryJson.Write(change));
        var after = await ReadAsync(ct);
        if (after.History.Count <= change.Number)
        {
            throw new RegistryException(
                RegistryError.StoreFailed,
                $"Change {change.Number} was written to {SchemaRegistry.Topic}, and cannot be read there yet. Try again.");
        }

        var hasWon = after.History[change.Number] == token;
        var unused = hasWon
            ? after.History.Intersect(after.Texts.Keys).Except(after.Tokens.Values).Select(RegistryState.TextKeyOf)
            : [RegistryState.TextKeyOf(token), RegistryState.ChangeKey + token];
        await Task.WhenAll(unused.Select(key => WriteAsync(key, null)));
        return hasWon;

        Task WriteAsync(string key, byte[]? value) =>
            producer.SendAsync(new(Partition.Topic, key, value) { Partition = Partition.Partition }, ct).WaitAsync(ct);
    }

    private async Task<RegistryState> CatchUpAsync(CancellationToken ct)
    {
        var topic = await new CompactedTopic(_client, Partition.Topic).EnsureAsync(ct);
        if (topic.Id != _known.Topic) _known = (topic.Id, 0, new());
        var end = (await _client.Admin.OffsetsAsync([Partition], OffsetSpec.Latest, ct: ct))[Partition].Offset;
        if (end.Value <= _known.Next) return _known.State;

        await using var consumer = _client.CreateConsumer<string, byte[]>(new() { OffsetReset = OffsetReset.Earliest });
        consumer.Assign(new TopicPartitionStart(Partition, Start.At(new Offset(_known.Next))) { End = end });
        await foreach (var record in consumer.WithCancellation(ct))
        {
            _known = (topic.Id, record.Offset.Value + 1, _known.State.After(record.Key ?? "", record.Value));
        }

        return _known.State;
    }
}

/// <param name="Response">The response to send once the change is accepted.</param>
/// <param name="Change">Null if nothing needs to change.</param>
internal sealed record Decision(object Response, RegistryChange? Change = null);
