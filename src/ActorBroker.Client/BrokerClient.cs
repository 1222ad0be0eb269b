using System.Collections.Concurrent;
using ActorBroker.Client.Cluster;
using ActorBroker.Client.Consuming;
using ActorBroker.Client.Processing;
using ActorBroker.Client.Producing;
using ActorBroker.Client.Telemetry;
using Akka.Actor;
using Akka.Configuration;

namespace ActorBroker.Client;

/// <summary>The entry point for an actor system's producers, consumers and administration. It ends with the system.</summary>
/// <remarks>Thread-safe.</remarks>
public sealed class BrokerClient : IExtension
{
    /// <summary>The name of the client's spans, for OpenTelemetry's <c>AddSource</c>.</summary>
    public const string ActivitySourceName = ClientTelemetry.Name;

    /// <summary>The name of the client's metrics, for OpenTelemetry's <c>AddMeter</c>.</summary>
    public const string MeterName = ClientTelemetry.Name;

    /// <summary>Set by a host that has injected the defaults below its own settings, which a second injection would override.</summary>
    internal const string DefaultsMarker = "actorbroker.client-defaults-injected";

    private int _lastProducer;

    internal BrokerClient(ExtendedActorSystem system)
    {
        if (!system.Settings.Config.HasPath(DefaultsMarker))
        {
            system.Settings.InjectTopLevelFallback(DefaultConfig());
        }

        System = system;
        ShutdownCommits = new ShutdownCommits(system);
        Settings = ClientSettings.Read(system);
        Cluster = ClusterAccess.Start(system, Settings);
        Admin = new BrokerAdmin(new AdminOptions(Settings.ContactPoints)
        {
            ClientId = Settings.ClientId,
            Security = Settings.Security,
            RequestTimeout = Settings.RequestTimeout,
            ConnectTimeout = Settings.ConnectTimeout,
            FirstContactTimeout = Settings.FirstContactTimeout,
            FirstContact = Cluster.Router.FirstContact,
            Backoff = Settings.MetadataBackoff,
            Network = Cluster.Router.Factory.Network,
            Clock = Cluster.Clock,
        });
        system.RegisterOnTermination(Admin.Dispose);
    }

    /// <summary>The settings read when the client was created.</summary>
    public ClientSettings Settings { get; }

    /// <summary>The admin client, which is disposed with this client.</summary>
    public BrokerAdmin Admin { get; }

    /// <summary>The actor system that the client belongs to, for example to run a topology or to materialize a stream.</summary>
    public ActorSystem System { get; }

    internal ClusterAccess Cluster { get; }

    /// <summary>The producers whose background actor, which sends their batches, is running.</summary>
    internal ConcurrentDictionary<ProducerShared, byte> Producers { get; } = [];

    internal ShutdownCommits ShutdownCommits { get; }

    /// <summary>Null unless the client is registered in a service container.</summary>
    internal IClientHost? Host { get; set; }

    internal int NextProducerNumber() => Interlocked.Increment(ref _lastProducer);

    /// <summary>The serializer for options that set none.</summary>
    internal ISerializer<T> SerializerOf<T>() => Serdes.Find<T>() as ISerializer<T>
        ?? Host?.SerializerProviders.Select(provider => provider.FindSerializer<T>()).FirstOrDefault(found => found is not null)
        ?? Serializers.Json<T>();

    /// <summary>The deserializer for options that set none.</summary>
    internal IDeserializer<T> DeserializerOf<T>() => Serdes.Find<T>() as IDeserializer<T>
        ?? Host?.SerializerProviders.Select(provider => provider.FindDeserializer<T>()).FirstOrDefault(found => found is not null)
        ?? Deserializers.Json<T>();

    /// <summary>Returns the client of <paramref name="system"/>, creating it on first use.</summary>
    /// <exception cref="ConfigurationException">A setting below <c>actorbroker.client</c> cannot be used; the message names key and
    /// value.</exception>
    public static BrokerClient Get(ActorSystem system) => BrokerClientProvider.Instance.Apply(system);

    /// <summary>Creates a producer. Dispose it to flush its buffered records.</summary>
    /// <param name="options">Overrides of the configuration, or null.</param>
    /// <exception cref="ArgumentException">An option is out of bounds.</exception>
    public Producer<TKey, TValue> CreateProducer<TKey, TValue>(ProducerOptions<TKey, TValue>? options = null) =>
        new(ProducerStart.Start(this, options ?? new ProducerOptions<TKey, TValue>()));

    /// <inheritdoc cref="BrokerAdmin.Keys"/>
    public KeyStore Keys(string topic) => Admin.Keys(topic);

    /// <summary>Flushes and closes all producers of this client.</summary>
    public Task CloseProducersAsync() => Task.WhenAll(Producers.Keys.Select(producer => producer.CloseAsync()));

    /// <inheritdoc cref="CloseProducersAsync()"/>
    /// <param name="ct">Ends the wait. The producers still close.</param>
    public Task CloseProducersAsync(CancellationToken ct) => CloseProducersAsync().WaitAsync(ct);

    /// <summary>Creates a consumer, which the caller must subscribe or assign, and dispose.</summary>
    /// <exception cref="ArgumentException">An option cannot be used.</exception>
    /// <exception cref="ConfigurationException">A setting below <c>actorbroker.client.consumer</c> cannot be used; the message names key
    /// and value.</exception>
    public Consumer<TKey, TValue> CreateConsumer<TKey, TValue>(ConsumerOptions<TKey, TValue>? options = null)
    {
        options ??= new ConsumerOptions<TKey, TValue>();
        return new Consumer<TKey, TValue>(this, ConsumerSettings.Read(System.Settings.Config, Settings.ClientId, options), options);
    }

    /// <summary>Creates a member of a share group, which starts to acquire records at once. Dispose it to release them.</summary>
    /// <exception cref="ArgumentException">An option cannot be used.</exception>
    public ShareConsumer<TKey, TValue> CreateShareConsumer<TKey, TValue>(ShareConsumerOptions<TKey, TValue> options) => new(this, options);

    /// <summary>Consumes topics in a group and runs a handler for each record: in order per key, and concurrently across keys. Only
    /// finished records are committed. Leaves the group on cancellation or failure.</summary>
    /// <param name="handler">Runs on the thread pool. If it throws or calls <c>record.Nack()</c>, the record is retried according to
    /// <see cref="ConsumerOptions{TKey, TValue}.Retry"/>; without retries, an exception ends the processing. Its token is cancelled when
    /// processing stops or the partition is revoked.</param>
    /// <param name="ct">Stops processing, with <see cref="OperationCanceledException"/>.</param>
    /// <exception cref="ArgumentException">An option cannot be used.</exception>
    /// <exception cref="BrokerException">Consuming, or writing to the retry topic, failed permanently; or the last commit failed after
    /// a cancellation.</exception>
    public Task ProcessAsync<TKey, TValue>(
        ProcessingOptions<TKey, TValue> options, Func<ConsumeResult<TKey, TValue>, CancellationToken, Task> handler,
        CancellationToken ct = default) =>
        ProcessingJob.RunAsync(this, options, handler, ct);

    /// <summary>The content of reference.conf.</summary>
    public static Config DefaultConfig() => ConfigurationFactory.FromResource<BrokerClient>("ActorBroker.Client.reference.conf");
}
