using Akka.Configuration;

namespace ActorBroker.Configuration;

/// <summary>What fits into one message between two actor systems. Akka.Remote puts each into one frame. One that is larger than the sender's
/// limit is dropped with an error in its log, and who waits for an answer is not told; one above the receiver's breaks the connection.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class RemoteFrame
{
    public const string Key = "akka.remote.dot-netty.tcp.maximum-frame-size";

    /// <summary>What is in a frame beside records: the paths of both actors, names, numbers.</summary>
    private const int HeadBytesMax = 4 * ByteSizes.KiB;

    /// <summary>Bytes of records that one message may have. 0 where the system has no remoting.</summary>
    public static int RecordBytesMax(Config config)
    {
        ArgumentNullException.ThrowIfNull(config);
        return (int)Math.Clamp((config.GetByteSize(Key, null) ?? 0) - HeadBytesMax, 0, int.MaxValue);
    }
}
