using ActorBroker.Messages.Configuration;

namespace ActorBroker.Sessions;

/// <summary>broker.kafka.* – documented in reference.conf, where the defaults are.</summary>
/// <param name="Listeners">The unnamed default listener comes first.</param>
internal sealed record KafkaSettings(
    IReadOnlyList<ListenerSettings> Listeners,
    int ConnectionsMax,
    int? ConnectionsPerAddressMax,
    int RequestBytesMax,
    int CommandBytesMax,
    int InFlightRequestsMax,
    long InFlightBytesMax,
    long InFlightBytesTotalMax,
    long ReplyBytesMax,
    long ReplyBytesTotalMax,
    int FetchBytesMax,
    TimeSpan FetchWaitMax,
    int FetchSessionsMax,
    TimeSpan IdleTimeout,
    TimeSpan RequestReceiveTimeout,
    TimeSpan SendTimeout,
    TimeSpan RequestTimeout)
{
    /// <summary>The node's startup settings, as DescribeConfigs reports them.</summary>
    internal IReadOnlyList<Handlers.Configs.NodeSetting> Described { get; init; } = [];

    /// <summary>The settings in the node's configuration that the previous release does not know.</summary>
    internal IReadOnlyList<string> NewSettings { get; init; } = [];

    /// <summary>The defaults and bounds of per-group settings, or null if this node does not support per-group settings.</summary>
    internal Groups.GroupSettings? Groups { get; init; }

    /// <summary>broker.cluster.trash-retention, for DescribeConfigs.</summary>
    internal TimeSpan TrashRetention { get; init; }

    /// <summary>The connections that the process's limit on open files has room for.</summary>
    internal int DescriptorsMax { get; init; } = int.MaxValue;

    public static KafkaSettings Read(SettingsReader at)
    {
        ArgumentNullException.ThrowIfNull(at);
        var first = ListenerSettings.Read("", at);
        return new KafkaSettings(
            Listeners: [first, .. at.Named("listeners").Select(named => ListenerSettings.ReadAdditional(named.Name, named.At, first))],
            ConnectionsMax: at.Count("connections-max", 1, 1_000_000),
            ConnectionsPerAddressMax: at.Count("connections-per-address-max", -1, 1_000_000) is >= 0 and var count ? count : null,
            RequestBytesMax: (int)at.Bytes("request-bytes-max", ByteSizes.KiB, ByteSizes.GiB),
            CommandBytesMax: (int)at.Bytes("command-bytes-max", ByteSizes.KiB, ByteSizes.GiB),
            InFlightRequestsMax: at.Count("in-flight-requests-max", 1, 100_000),
            InFlightBytesMax: at.Bytes("in-flight-bytes-max", ByteSizes.KiB, 64L * ByteSizes.GiB),
            InFlightBytesTotalMax: at.Bytes("in-flight-bytes-total-max", ByteSizes.MiB, 64L * ByteSizes.GiB),
            ReplyBytesMax: at.Bytes("reply-bytes-max", ByteSizes.KiB, 64L * ByteSizes.GiB),
            ReplyBytesTotalMax: at.Bytes("reply-bytes-total-max", ByteSizes.MiB, 64L * ByteSizes.GiB),
            FetchBytesMax: (int)at.Bytes("fetch-bytes-max", ByteSizes.KiB, ByteSizes.GiB),
            FetchWaitMax: at.Duration("fetch-wait-max", TimeSpan.FromMilliseconds(1), TimeSpan.FromHours(1)),
            FetchSessionsMax: at.Count("fetch-sessions-max", 0, 100_000),
            IdleTimeout: at.Duration("idle-timeout", TimeSpan.FromSeconds(1), TimeSpan.FromDays(1)),
            RequestReceiveTimeout: at.Duration("request-receive-timeout", TimeSpan.FromMilliseconds(10), TimeSpan.FromHours(1)),
            SendTimeout: at.Duration("send-timeout", TimeSpan.FromMilliseconds(10), TimeSpan.FromHours(1)),
            RequestTimeout: at.Duration("request-timeout", TimeSpan.FromMilliseconds(100), TimeSpan.FromHours(1)));
    }
}
