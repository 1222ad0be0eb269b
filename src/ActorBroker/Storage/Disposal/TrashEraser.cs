using System.Buffers;
using ActorBroker.Log;
using ActorBroker.Log.Files;
using ActorBroker.Messages;

namespace ActorBroker.Storage.Disposal;

/// <summary>Removes erased keys from the copies that a node keeps of a partition outside its log: the segments that a shortened retention
/// has removed, and what was set aside. Their other records can still be restored.</summary>
/// <param name="name">The partition's stored name.</param>
/// <remarks>It blocks, and throws <see cref="LogIOException"/> on a disk error.</remarks>
internal sealed class TrashEraser(NodeStorage storage, Guid topicId, TopicPartition name)
{
    private const int WindowBytes = ByteSizes.MiB;

    /// <summary>A call begins no further file after this many bytes.</summary>
    private const long CallBytes = 64 * ByteSizes.MiB;

    /// <summary>The files that have been read, and whether all their batches could be.</summary>
    private readonly Dictionary<string, bool> _isIntact = [];
    private long _bytes;

    /// <summary>The files that have lost records so far.</summary>
    public int RewrittenFiles { get; private set; }

    private ILogFiles Files => storage.Files;

    /// <param name="keys">The same in each call.</param>
    /// <returns>Why the keys may still be in a copy; null if they are in none.</returns>
    public string? Advance(ErasedKeys keys)
    {
        _bytes = 0;
        foreach (var path in Folders().SelectMany(PathsIn).Where(it => it.EndsWith(TrashFolder.SegmentSuffix, StringComparison.Ordinal)))
        {
            if (_bytes >= CallBytes) return "the trash is being rewritten";
            if (!_isIntact.ContainsKey(path)) _isIntact[path] = TryErase(path, keys);
        }

        return Folders().SelectMany(PathsIn).FirstOrDefault(path => IsCut(path) || !_isIntact.GetValueOrDefault(path, true)) is { } damaged
            ? $"{damaged} is damaged, and may have any key: purge its entry, which `actorbroker trash list` shows"
            : PathsIn(storage.FolderOf(name)).FirstOrDefault(IsCut) is { } cut
                ? $"recovery has cut off {cut}, which may have any key: delete it"
            : null;
    }

    private static bool IsCut(string path) => path.EndsWith(RecordDisposal.CutSuffix, StringComparison.Ordinal);

    private IEnumerable<string> PathsIn(string folder) => Files.ListFiles(folder).Select(file => Path.Combine(folder, file));

    private IEnumerable<string> Folders()
    {
        var (setAside, own) = (storage.Disposal.SetAside, PartitionFolder.NameOf(name));
        return setAside.Entries.Where(entry => entry.Topic == PartitionFolder.TopicOf(own)).Select(setAside.PathOf)
            .SelectMany(entry => new[] { entry, Path.Combine(entry, own) })
            .Where(folder => Files.FolderExists(folder) && (FolderTopic.Read(Files, folder) ?? topicId) == topicId)
            .Concat(storage.Disposal.Trash.List().Where(it => (it.TopicId, it.Partition) == (topicId, name.Partition))
                .Select(it => it.Path));
    }

    private bool TryErase(string path, ErasedKeys keys)
    {
        var temporary = path + DiskFiles.TemporarySuffix;
        Files.DeleteFile(temporary);
        if (Copy(path, keys, target: null) is not { } hasKeys) return false;
        if (!hasKeys) return true;

        using (var target = Files.Open(temporary))
        {
            if (Copy(path, keys, target) is null) return false;
            target.Flush();
        }

        // A restore has built the indexes, and builds them again.
        Files.DeleteFile(Path.ChangeExtension(path, ".index"));
        Files.DeleteFile(Path.ChangeExtension(path, ".timeindex"));
        Files.Rename(temporary, path);
        RewrittenFiles++;
        Files.FlushFolder(Path.GetDirectoryName(path)!);
        return true;
    }

    /// <param name="target">Gets the file without the erased records. Null only looks for them.</param>
    /// <returns>Whether it has any; null if it is damaged.</returns>
    private bool? Copy(string path, ErasedKeys keys, ILogFile? target)
    {
        using var file = Files.OpenExisting(path);
        var (window, output, hasKeys) = (new byte[WindowBytes], new ArrayBufferWriter<byte>(), false);
        for (var (position, written, length) = (0L, 0L, file.Length); position < length;)
        {
            var bytes = window.AsSpan(0, file.Read(window, position));
            if (BatchView.ReadHeader(bytes, RecordReader.DecompressedBytesMax, out var first) == BatchError.None
                && first.SizeInBytes > window.Length)
            {
                window = new byte[first.SizeInBytes];
                continue;
            }

            var batches = new BatchSequence(bytes, int.MaxValue);
            while (batches.MoveNext())
            {
                if (!BatchCheck.IsDecodable(batches.Current)) return null;
            }

            if (batches.BytesRead == 0) return null;
            output.ResetWrittenCount();
            hasKeys |= keys.Rewrite(bytes[..batches.BytesRead], Offset.Zero, output);
            target?.Write(output.WrittenSpan, written);
            (position, written, _bytes) = (position + batches.BytesRead, written + output.WrittenCount, _bytes + batches.BytesRead);
        }

        return hasKeys;
    }
}
