using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Storage;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Partitions.Disk;

/// <summary>Command: delete the folder of a partition whose log is closed. Answered by <see cref="FolderDeleted"/>.</summary>
internal sealed record DeleteFolder(TopicPartition Partition);

/// <summary>Reply: the folder is gone, or the log says why not.</summary>
internal sealed record FolderDeleted(TopicPartition Partition);

/// <summary>Does the partition host's disk work on the I/O dispatcher: deletes the folders of passivated partitions without opening their
/// logs, and measures free space.</summary>
internal sealed class FolderActor : ReceiveActor
{
    public FolderActor(NodeStorage storage)
    {
        var log = Context.GetLogger();
        Receive<DeleteFolder>(command =>
        {
            try
            {
                LogFolders.Delete(storage.Files, storage.FolderOf(command.Partition));
            }
            catch (LogIOException cause)
            {
                log.Error("{0}: its data cannot be deleted, delete the folder by hand: {1}", command.Partition, cause.Message);
            }

            Sender.Tell(new FolderDeleted(command.Partition));
        });
        Receive<MeasureDisk>(command =>
        {
            try
            {
                var (total, usable) = storage.Files.MeasureDisk(storage.DataFolder);
                Sender.Tell(new DiskMeasured(command.Id, total, usable, HasFailed: false));
            }
            catch (LogIOException cause)
            {
                log.Warning("{0}: could not determine free disk space: {1}", storage.DataFolder, cause.Message);
                Sender.Tell(new DiskMeasured(command.Id, -1, -1, HasFailed: true));
            }
        });
    }
}
