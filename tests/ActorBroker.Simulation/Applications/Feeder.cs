using System.Runtime.CompilerServices;
using ActorBroker.Client;
using ActorBroker.Simulation.Checks;
using ActorBroker.Simulation.Scripts;
using ActorBroker.Streams;
using Akka.Actor;
using Akka.Persistence;
using Akka.Streams;
using Akka.Streams.Dsl;

namespace ActorBroker.Simulation.Applications;

/// <summary>Writes an application's input. Its producers outlive outages and topics, as an application's do.</summary>
internal sealed class Feeder(ScriptContext run, ApplicationModel model, WayToProduce way, BrokerClient client)
{
    /// <summary>With the members' small buffer, a few hundred records put a consumer behind.</summary>
    private static readonly string Value = new('x', 600);

    private readonly Lazy<Producer<string, string>> _producer = new(() => client.CreateProducer<string, string>());
    private readonly Lazy<IActorRef> _actor = new(() => client.System.ActorOf(ProducerActor.Props<string, string>()));
    private int _records;

    /// <summary>Completes when each record so far is acknowledged, or its producer has been told that it may be lost.</summary>
    public Task Idle { get; private set; } = Task.CompletedTask;

    /// <param name="isCalm">Whether the cluster has been up since a given time.</param>
    public void Feed(int count, Func<TimeSpan, bool> isCalm)
    {
        string[] keys = [.. Enumerable.Range(_records, count).Select(number => $"record-{number}")];
        _records += count;
        Idle = Task.WhenAll(Idle, FeedAsync(keys, isCalm));
    }

    private async Task FeedAsync(string[] keys, Func<TimeSpan, bool> isCalm)
    {
        var (began, recreations) = (run.World.Now, model.Recreations);
        try
        {
            await SendAsync([.. keys.Select(key => new ProducerRecord<string, string>(model.Input, key, Value))]);
            if (model.Recreations == recreations) model.Acknowledged.UnionWith(keys);
        }
        catch (BrokerException failure)
        {
            // A stream waits through an outage. The others tell their caller after a timeout.
            run.World.AddTrace("feeder", "fails", failure.Message);
            if (model.Recreations == recreations && (way == WayToProduce.ProducerSink || isCalm(began)))
            {
                model.Report(SymptomKind.Stop, $"writing with {way} fails: {failure.Message}");
            }
        }
    }

    private Task SendAsync(ProducerRecord<string, string>[] records) => way switch
    {
        WayToProduce.Producer => Task.WhenAll(records.Select(record => _producer.Value.SendAsync(record))),
        WayToProduce.Actor => Task.WhenAll(records.Select(record => AskAsync(_actor.Value, new Produce<string, string>(record)))),
        WayToProduce.Transaction => SendInTransactionAsync(records),
        WayToProduce.ProducerSink => Source.From(records).RunWith(client.ProducerSink<string, string>(), client.System.Materializer()),
        WayToProduce.Journal => Task.WhenAll(records.Select(record => PersistAsync(record.Key!))),
    };

    private static async Task AskAsync(IActorRef producer, Produce<string, string> command)
    {
        if (await producer.Ask<object>(command, Timeout.InfiniteTimeSpan) is ProduceFailed failed)
        {
            throw new BrokerException(failed.Error, failed.Message);
        }
    }

    private async Task SendInTransactionAsync(ProducerRecord<string, string>[] records)
    {
        await using var producer = client.CreateProducer<string, string>(new() { TransactionalId = records[0].Key });
        await using var transaction = await producer.BeginTransactionAsync();
        await Task.WhenAll(records.Select(record => producer.SendAsync(record)));
        await transaction.CommitAsync();
    }

    private Task PersistAsync(string key)
    {
        var stored = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        client.System.ActorOf(Props.Create(() => new Entity(key, stored))).Tell(Value);
        return stored.Task;
    }

    /// <summary>Persists one event, and stops.</summary>
    private sealed class Entity(string id, TaskCompletionSource stored) : UntypedPersistentActor
    {
        public override string PersistenceId => id;

        /// <summary>Akka draws a random writer ID, which is stored with the event and would make two runs of one seed differ.</summary>
        protected override void PreStart() => WriterIdOf(this) = $"writer-of-{id}";

        protected override void OnCommand(object message) => Persist(message, _ =>
        {
            stored.SetResult();
            Context.Stop(Self);
        });

        protected override void OnRecover(object message)
        {
        }

        protected override void PostStop() => stored.TrySetException(new BrokerTimeoutException($"{id} has stopped without its event."));

        [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_writerGuid")]
        private static extern ref string WriterIdOf(Eventsourced actor);
    }
}
