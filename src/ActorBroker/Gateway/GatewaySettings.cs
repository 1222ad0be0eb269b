using ActorBroker.Messages.Configuration;

namespace ActorBroker.Gateway;

/// <summary>The Akka gateway's settings, broker.gateway.*. reference.conf documents them and has the defaults.</summary>
/// <param name="User">The user whose permissions apply to all gateway clients.</param>
internal sealed record GatewaySettings(
    bool IsEnabled, string User, int RequestsMax, int ReadBytesMax, TimeSpan ReadWaitMax, TimeSpan RequestTimeout)
{
    public static GatewaySettings Read(SettingsReader at)
    {
        ArgumentNullException.ThrowIfNull(at);
        return new GatewaySettings(
            IsEnabled: at.Flag("enabled"),
            User: at.Text("user"),
            RequestsMax: at.Count("requests-max", 1, 1_000_000),
            ReadBytesMax: (int)at.Bytes("read-bytes-max", ByteSizes.KiB, ByteSizes.GiB),
            ReadWaitMax: at.Duration("read-wait-max", TimeSpan.FromMilliseconds(1), TimeSpan.FromHours(1)),
            RequestTimeout: at.Duration("request-timeout", TimeSpan.FromMilliseconds(100), TimeSpan.FromHours(1)));
    }
}
