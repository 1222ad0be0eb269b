using ActorBroker.Cli.Tests.Remedies;

namespace ActorBroker.Connect.Tests.Remedies;

/// <summary>What a test needs to follow <c>doctor</c> on a <see cref="ConnectHarness"/>.</summary>
internal static class DoctorHarness
{
    /// <summary>A node whose disk has room, however full the machine's is.</summary>
    public static BrokerNodeOptions RoomyNode => new() { Files = new FailingFiles(isDurable: false) { DiskSpace = (1L << 40, 1L << 39) } };

    public static DoctorUser NewDoctorUser(this ConnectHarness harness) => new("--bootstrap", harness.Node.Bootstrap);
}
