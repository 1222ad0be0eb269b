using ActorBroker.Log.Files;
using ActorBroker.Messages;
using ActorBroker.Versions;

namespace ActorBroker.Storage;

#pragma warning disable RS0030 // the folder is locked against other processes before the node's file layer exists

/// <summary>Locks a data folder, so that only one process uses it at a time, and always with the same node id.</summary>
/// <remarks>It uses the real disk even if the node's data is on a simulated disk, because the lock must keep other processes out.</remarks>
internal sealed class DataFolder : IDisposable
{
    /// <summary>The file that tells how far the node has applied the metadata.</summary>
    public const string MarkName = "metadata.mark";

    private const string LockName = "node.lock";

    private readonly FileStream _lock;
    private readonly bool _deleteAtEnd;

    private DataFolder(string path, DataIdentity identity, FileStream @lock, bool deleteAtEnd)
    {
        Path = path;
        Identity = identity;
        _lock = @lock;
        _deleteAtEnd = deleteAtEnd;
    }

    public string Path { get; }

    public DataIdentity Identity { get; }

    public Guid Id => Identity.Id;

    /// <exception cref="NodeStartException">It is in use, it belongs to another node, or it cannot be written.</exception>
    public static DataFolder Claim(string folder, NodeId node, bool deleteAtEnd)
    {
        var path = System.IO.Path.GetFullPath(folder);
        try
        {
            CreatePrivate(path);
            var lockFile = new FileStream(
                System.IO.Path.Combine(path, LockName), FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
            try
            {
                var identity = new DataIdentity(new DiskFiles(isDurable: !deleteAtEnd), path, node, Guid.NewGuid(), BrokerRelease.Current)
                {
                    // No release writes to the lock file after it has created it.
                    CreatedMs = new DateTimeOffset(File.GetLastWriteTimeUtc(lockFile.SafeFileHandle)).ToUnixTimeMilliseconds(),
                };
                return new DataFolder(path, identity, lockFile, deleteAtEnd);
            }
            catch
            {
                lockFile.Dispose();
                throw;
            }
        }
        catch (IOException cause) when (IsLockedByOtherProcess(cause))
        {
            throw new NodeStartException(
                $"data folder {path} cannot be used: another node uses it; stop that one, or choose another folder (--data, "
                    + "broker.data-dir)", cause);
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            throw new NodeStartException(
                $"data folder {path} cannot be written: {cause.Message} Make it writable, with free space, or choose another folder "
                    + "(--data, broker.data-dir)", cause);
        }
    }

    /// <summary>Restricts the folder to the node's OS user, because it holds records and credentials.</summary>
    private static void CreatePrivate(string path)
    {
        if (OperatingSystem.IsWindows())
        {
            Directory.CreateDirectory(path);
        }
        else
        {
            Directory.CreateDirectory(path, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        }
    }

    public void Dispose()
    {
        _lock.Dispose();
        if (_deleteAtEnd)
        {
            SharingRetry.Run(() => Directory.Delete(Path, recursive: true));
        }
    }

    /// <summary>Another process has the lock file open.</summary>
    private static bool IsLockedByOtherProcess(IOException cause)
    {
        const int SharingViolation = unchecked((int)0x80070020);    // Windows
        const int WouldBlock = 11;                                  // Linux
        const int WouldBlockOnMac = 35;
        return cause.HResult is SharingViolation or WouldBlock or WouldBlockOnMac;
    }
}
