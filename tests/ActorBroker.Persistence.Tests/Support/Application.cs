using System.Threading.Channels;
using ActorBroker.Client;
using Akka;
using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Query;
using Akka.Streams;
using Akka.Streams.Dsl;
using Microsoft.Extensions.Hosting;

namespace ActorBroker.Persistence.Tests.Support;

internal sealed record Paid(int Cents, decimal Rate = 1.5m);

internal sealed class Unserializable
{
    public string Text => throw new InvalidOperationException("cannot be serialized");
}

/// <summary>An application node with the plugins.</summary>
internal sealed class Application(string name, ActorSystem system, IHost? host = null, string? plugins = null) : IAsyncDisposable
{
    public static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);

    public string Name => name;

    public string Events => $"{name}.events";

    public ActorSystem System => system;

    public BrokerClient Client => BrokerClient.Get(System);

    public BrokerReadJournal Queries =>
        System.ReadJournalFor<BrokerReadJournal>($"akka.persistence.query.journal.{plugins ?? "actorbroker"}");

    /// <summary>The same node, for entities that use the plugins with this identifier.</summary>
    public Application WithPlugins(string identifier) => new(name, system, host, identifier);

    /// <summary>Starts an incarnation, and waits for the outcome of its recovery.</summary>
    public async Task<Entity> RecoverAsync(string id, Recovery? recovery = null)
    {
        var outcomes = Channel.CreateUnbounded<object>();
        var props = Props.Create<EntityActor>(id, recovery ?? Recovery.Default, outcomes.Writer, plugins ?? "");
        var entity = new Entity(System.ActorOf(props), outcomes);
        await entity.AwaitRecoveryAsync();
        return entity;
    }

    /// <summary>Persists each event on its own, in a new incarnation.</summary>
    public async Task<Entity> WriteAsync(string id, params object[] events)
    {
        var entity = await RecoverAsync(id);
        foreach (var each in events) Assert.IsType<long>(await entity.PersistAsync(each));
        return entity;
    }

    public async Task<T[]> AllAsync<T>(Source<T, NotUsed> query) =>
        [.. await query.RunWith(Sink.Seq<T>(), System.Materializer()).WaitAsync(Limit)];

    public async Task<object[]> EventsAsync(Source<EventEnvelope, NotUsed> query) =>
        Array.ConvertAll(await AllAsync(query), envelope => envelope.Event);

    public async Task<Exception> FailureAsync<T>(Source<T, NotUsed> query) =>
        (await Assert.ThrowsAnyAsync<Exception>(() => AllAsync(query))) switch
        {
            AggregateException several => several.Flatten().InnerExceptions[0],
            var one => one,
        };

    public async ValueTask DisposeAsync()
    {
        await (host?.StopAsync() ?? system.Terminate());
        host?.Dispose();
    }
}
