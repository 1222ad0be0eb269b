using System.Collections.Concurrent;
using ActorBroker.Client.Cluster;
using ActorBroker.Client.Consuming;
using ActorBroker.Client.Processing;
using ActorBroker.Client.Producing;
using Akka.Actor;
using Akka.Configuration;

namespace ActorBroker.Client;

/// <summary>
/// The native client of an actor system: one for all of its producers, consumers and administration. It ends with the system.
/// </summary>
/// <remarks>Safe from any thread.</remarks>
public sealed class BrokerClient : IExtension
{
    private int _lastProducer;

    internal BrokerClient(ExtendedActorSystem system)
    {
        system.Settings.InjectTopLevelFallback(DefaultConfig());
        System = system;
        Settings = ClientSettings.Read(system);
        Cluster = ClusterAccess.Start(system, Settings);
        Admin = new BrokerAdmin(new AdminOptions(Settings.ContactPoints)
        {
            ClientId = Settings.ClientId,
            Security = Settings.Security,
            RequestTimeout = Settings.RequestTimeout,
            ConnectTimeout = Settings.ConnectTimeout,
            FirstContactTimeout = Settings.FirstContactTimeout,
            FirstContact = Cluster.FirstContact,
            Backoff = Settings.MetadataBackoff,
            Network = Cluster.Network,
            Clock = Cluster.Clock,
        });
        system.RegisterOnTermination(Admin.Dispose);
    }

    /// <summary>As they were read when the client was made.</summary>
    public ClientSettings Settings { get; }

    /// <summary>Ends with the client.</summary>
    public BrokerAdmin Admin { get; }

    internal ClusterAccess Cluster { get; }

    /// <summary>Those whose engine lives.</summary>
    internal ConcurrentDictionary<ProducerShared, byte> Producers { get; } = [];

    internal ActorSystem System { get; }

    internal int NextProducerNumber() => Interlocked.Increment(ref _lastProducer);

    /// <summary>The client of <paramref name="system"/>; made at the first call.</summary>
    /// <exception cref="ConfigurationException">A setting below <c>actorbroker.client</c> cannot be used; the message names key and value.</exception>
    public static BrokerClient Get(ActorSystem system) => BrokerClientProvider.Instance.Apply(system);

    /// <summary>A producer of this client. Dispose it: what it has accepted is written then.</summary>
    /// <param name="options">Null: all as the configuration says.</param>
    /// <exception cref="ArgumentException">A type has no default serializer, or an option is out of bounds.</exception>
    public Producer<TKey, TValue> CreateProducer<TKey, TValue>(ProducerOptions<TKey, TValue>? options = null) =>
        new(this, options);

    /// <summary>Ends all producers of this client as disposing each would: they take no more records, and write those they have.</summary>
    public Task CloseProducersAsync() => Task.WhenAll(Producers.Keys.Select(producer => producer.CloseAsync()));

    /// <summary>Makes a consumer. It reads nothing until it is assigned or subscribed. The caller disposes of it.</summary>
    /// <exception cref="ArgumentException">An option cannot be used.</exception>
    /// <exception cref="ConfigurationException">A setting below <c>actorbroker.client.consumer</c> cannot be used; the message names key and value.</exception>
    public Consumer<TKey, TValue> CreateConsumer<TKey, TValue>(ConsumerOptions<TKey, TValue>? options = null)
    {
        options ??= new ConsumerOptions<TKey, TValue>();
        return new Consumer<TKey, TValue>(this, ConsumerSettings.Read(System.Settings.Config, Settings.ClientId, options), options);
    }

    /// <summary>Gives the records of topics to a handler, as a member of a group: those of a key one after the other, those of different keys beside each other.
    /// Committed is only what is done. Stops without losing anything, and leaves the group, when it is cancelled or fails.</summary>
    /// <param name="handler">Called on the thread pool. A record is done when it returns. If it throws, or says <c>record.Nack()</c>, the record is tried again as
    /// <see cref="ConsumerOptions{TKey, TValue}.Retry"/> says; without retries, what it throws ends the processing. Its token is cancelled when the processing
    /// stops, and when the record's partition has gone to somebody else.</param>
    /// <param name="ct">Ends it, with <see cref="OperationCanceledException"/>.</param>
    /// <exception cref="ArgumentException">An option cannot be used.</exception>
    /// <exception cref="BrokerException">Reading, or handing a record back, fails for good.</exception>
    public Task ProcessAsync<TKey, TValue>(
        ProcessingOptions<TKey, TValue> options, Func<ConsumeResult<TKey, TValue>, CancellationToken, Task> handler, CancellationToken ct = default) =>
        ProcessingJob.RunAsync(this, options, handler, ct);

    /// <summary>The content of reference.conf.</summary>
    public static Config DefaultConfig() => ConfigurationFactory.FromResource<BrokerClient>("ActorBroker.Client.reference.conf");
}
