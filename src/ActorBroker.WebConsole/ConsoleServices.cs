using ActorBroker.Client;
using ActorBroker.Cluster;
using ActorBroker.Limits;
using ActorBroker.WebConsole.Http;
using ActorBroker.WebConsole.Metrics;

namespace ActorBroker.WebConsole;

/// <summary>The services that all requests share. None connects or runs until an authenticated request needs it.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class ConsoleServices : IAsyncDisposable
{
    private readonly CancellationTokenSource _end = new();
    private readonly Lazy<Producer<byte[], byte[]>> _producer;
    private readonly Lazy<SingleSignOn> _singleSignOn;

    public ConsoleServices(ConsoleHost host)
    {
        (Host, End) = (host, _end.Token);
        Sessions = new ConsoleSessions(host);
        _singleSignOn = new(() => new SingleSignOn(host.Node, host.Node.Settings.Security.Authentication.Tokens!, Sessions));
        Sampler = new Sampler(host, End);
        Health = new HealthChecks(host, End);
        Lineage = new LineageCache(host, End);
        _producer = new(() => host.Client().CreateProducer<byte[], byte[]>(new()
        {
            Acks = ProducerAcks.All,
            MaxBlock = TimeSpan.FromSeconds(10),
            DeliveryTimeout = TimeSpan.FromSeconds(15),
        }));
    }

    public ConsoleHost Host { get; }

    public ConsoleSessions Sessions { get; }

    /// <summary>Only for a node that has its settings.</summary>
    public SingleSignOn SingleSignOn => _singleSignOn.Value;

    public Sampler Sampler { get; }

    public HealthChecks Health { get; }

    public LineageCache Lineage { get; }

    /// <summary>Limits concurrent searches, because each takes a core and Kafka clients have priority.</summary>
    public ConcurrencyLimiter Searches { get; } = new("searches", max: 6, userMax: 3);

    public ClusterImage Image => Host.Node.Metadata.Current;

    /// <summary>Disposed with the node's client.</summary>
    public Producer<byte[], byte[]> Producer => _producer.Value;

    /// <summary>Cancelled when the node shuts down.</summary>
    public CancellationToken End { get; }

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await Sampler.Ended;
        if (_singleSignOn.IsValueCreated) SingleSignOn.Dispose();
        _end.Dispose();
    }
}
