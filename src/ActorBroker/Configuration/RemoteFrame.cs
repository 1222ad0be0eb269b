using Akka.Configuration;

namespace ActorBroker.Configuration;

/// <summary>The size limit of an Akka.Remote message. A message above the sender's frame limit is logged and dropped without a reply. One
/// above the receiver's limit breaks the connection.</summary>
internal static class RemoteFrame
{
    public const string Key = "akka.remote.dot-netty.tcp.maximum-frame-size";

    /// <summary>The overhead of a frame: both actor paths, names and numbers.</summary>
    private const int HeadBytesMax = 4 * ByteSizes.KiB;

    /// <summary>Bytes of records that one message may have. 0 where the system has no remoting.</summary>
    public static int RecordBytesMax(Config config)
    {
        ArgumentNullException.ThrowIfNull(config);
        return (int)Math.Clamp((config.GetByteSize(Key, null) ?? 0) - HeadBytesMax, 0, int.MaxValue);
    }
}
