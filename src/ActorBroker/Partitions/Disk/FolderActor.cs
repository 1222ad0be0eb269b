using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Storage;
using ActorBroker.Storage.Disposal;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Partitions.Disk;

/// <summary>Command: delete the folder of a partition whose log is closed. Answered by <see cref="FolderDeleted"/>.</summary>
/// <param name="OnlyRenamed">Only finish an earlier deletion, which had renamed the folder. The name may be in use again.</param>
internal sealed record DeleteFolder(TopicPartition Partition, bool OnlyRenamed = false);

/// <summary>Reply to <see cref="DeleteFolder"/>.</summary>
/// <param name="Problem">Null if the folder is gone.</param>
internal sealed record FolderDeleted(TopicPartition Partition, bool OnlyRenamed, string? Problem);

/// <summary>Request: the size of a closed log's segment files. Answered by <see cref="SegmentsMeasured"/>.</summary>
internal sealed record MeasureSegments(TopicPartition Partition);

/// <param name="Bytes">-1 after an I/O error.</param>
internal sealed record SegmentsMeasured(TopicPartition Partition, long Bytes) : IDeadLetterSuppression;

/// <summary>Does the partition host's disk work on the I/O dispatcher: deletes and measures the folders of passivated partitions without
/// opening their logs, and measures free space.</summary>
internal sealed class FolderActor : ReceiveActor
{
    public FolderActor(NodeStorage storage)
    {
        var log = Context.GetLogger();
        Receive<DeleteFolder>(command =>
        {
            try
            {
                var folder = storage.FolderOf(command.Partition);
                if (command.OnlyRenamed)
                {
                    LogFolders.DeleteRenamed(storage.Files, folder);
                }
                else
                {
                    storage.Disposal.RemoveFolder(folder, Removal.Unassigned);
                }

                Sender.Tell(new FolderDeleted(command.Partition, command.OnlyRenamed, Problem: null));
            }
            catch (LogIOException cause)
            {
                Sender.Tell(new FolderDeleted(command.Partition, command.OnlyRenamed, cause.Message));
            }
        });
        Receive<MeasureSegments>(request =>
        {
            try
            {
                var bytes = SegmentFiles.SizeOf(storage.Files, storage.FolderOf(request.Partition));
                Sender.Tell(new SegmentsMeasured(request.Partition, bytes));
            }
            catch (LogIOException cause)
            {
                log.Info("{0}: its segments cannot be measured: {1}", request.Partition, cause.Message);
                Sender.Tell(new SegmentsMeasured(request.Partition, -1));
            }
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
