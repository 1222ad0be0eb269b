using ActorBroker.Client.Wire;

namespace ActorBroker.Client;

/// <summary>How a <see cref="BrokerAdmin"/> reaches brokers.</summary>
/// <param name="ContactPoints">Bootstrap servers, as <c>host:port</c>.</param>
public sealed record AdminOptions(params IReadOnlyCollection<string> ContactPoints)
{
    /// <summary>Shown in the logs and metrics of the brokers.</summary>
    public string ClientId { get; init; } = "actorbroker-admin";

    /// <summary>Default timeout of a call, including retries.</summary>
    public TimeSpan RequestTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>Time to wait for a broker before trying the next.</summary>
    public TimeSpan ConnectTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>Time after which calls fail if no broker has ever responded.</summary>
    public TimeSpan FirstContactTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>Pauses between the attempts of a call.</summary>
    public BackoffSettings Backoff { get; init; } = new(TimeSpan.FromMilliseconds(20), TimeSpan.FromSeconds(1));

    /// <summary>Whether a call waits for unreachable brokers until its timeout, instead of failing at once.</summary>
    public bool WaitsForBrokers { get; init; } = true;

    public ClientSecurity Security { get; init; } = ClientSecurity.None;

    public TimeProvider Clock { get; init; } = TimeProvider.System;

    /// <summary>How brokers are reached; null: by TCP.</summary>
    internal IBrokerNetwork? Network { get; init; }

    /// <summary>Shared with the owning <see cref="BrokerClient"/>; null for a standalone admin client.</summary>
    internal FirstContact? FirstContact { get; init; }
}
