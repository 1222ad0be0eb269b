using ActorBroker.Log;
using ActorBroker.Replication;
using ActorBroker.Simulation.World;
using ActorBroker.Storage;
using ActorBroker.Storage.Disposal;
using ActorBroker.Storage.Sharing;
using ActorBroker.Testing;

namespace ActorBroker.Simulation.Workload;

/// <summary>Applies a <see cref="InjectedBug"/> to a node's disk.</summary>
internal sealed class DiskBugInjector(MemoryDisk disk, string dataFolder, InjectedBug bug)
{
    private readonly NodeStorage _storage = new(disk, dataFolder, TimeProvider.System);
    private byte[]? _beforeWipe;

    /// <summary>Call it once, before the disk is used.</summary>
    public DiskBugInjector Begin()
    {
        if (bug != InjectedBug.None) disk.Calling += OnCall;
        return this;
    }

    /// <summary>Discards data after the node's process has ended.</summary>
    public void Forget()
    {
        if (bug is InjectedBug.ForgottenAlarms or InjectedBug.MisplacedAlarms) ChangeAlarms();
        if (bug == InjectedBug.ForgottenEpochs && disk.ReadAll(HardStates.PathIn(_storage)) is { } states
            && HardStatesFile.Read(states).Events is [.., var last])
        {
            Cut(HardStates.PathIn(_storage), last.Position);
            Cut(HardStates.CopyPathIn(_storage), last.Position);
        }

        foreach (var folder in bug == InjectedBug.CutLogs ? disk.ListFolders(_storage.PartitionsFolder) : [])
        {
            var path = Path.Combine(_storage.PartitionsFolder, folder);
            if (disk.ListFiles(path).LastOrDefault(file => file.EndsWith(".log", StringComparison.Ordinal)) is { } file)
            {
                Cut(Path.Combine(path, file), LastBatchIn(disk.ReadAll(Path.Combine(path, file))));
            }
        }
    }

    private void OnCall(DiskOperation call, string path)
    {
        disk.IgnoresFlushesIn = bug switch
        {
            InjectedBug.UnflushedRecords => _storage.PartitionsFolder,
            InjectedBug.UnflushedVotes => HardStates.PathIn(_storage),
            InjectedBug.UnflushedSharedLog when Machine.CurrentMessage is FlushesWait => SharedLogBytes.FilePath,
            InjectedBug.UnflushedReclaiming when Machine.CurrentMessage is SharedLogJob => _storage.PartitionsFolder,
            InjectedBug.UnflushedReplay when Machine.CurrentMessage is null => _storage.PartitionsFolder,
            _ => null,
        };
        if (bug == InjectedBug.UnwipedSharedLog && Machine.CurrentMessage is SharedLogJob.Reclaiming && path == SharedLogBytes.FilePath)
        {
            // Each flush finds the ring as it was before the preceding write.
            if (call == DiskOperation.Write) _beforeWipe ??= disk.Peek(path)[SharedLogFile.HeaderBytes..];
            if (call == DiskOperation.Flush) disk.Corrupt(path, SharedLogFile.HeaderBytes, Interlocked.Exchange(ref _beforeWipe, null));
        }
    }

    private void ChangeAlarms()
    {
        var store = new SetAsideFolder(disk, dataFolder, TimeProvider.System);
        store.Load();
        foreach (var alarm in store.Entries)
        {
            disk.DeleteFolder(store.PathOf(alarm));
            if (bug == InjectedBug.MisplacedAlarms && alarm.Offsets is { } offsets)
            {
                store.Add(alarm.Kind, alarm.Topic, alarm.Reason, offsets with { From = offsets.From + 1 });
            }
        }
    }

    private void Cut(string path, long length)
    {
        using var file = disk.Open(path);
        file.SetLength(length);
        file.Flush();
    }

    private static long LastBatchIn(ReadOnlySpan<byte> log)
    {
        var last = 0L;
        for (var batches = new BatchSequence(log, int.MaxValue); batches.MoveNext();)
        {
            last = batches.BytesRead - batches.Current.SizeInBytes;
        }

        return last;
    }
}
