using System.Collections.Concurrent;
using System.Runtime.InteropServices;
using ActorBroker.Log.Files;
using Microsoft.Win32.SafeHandles;

namespace ActorBroker.Benchmarks.Floor;

/// <summary>Makes written records durable in one of two ways: 16 threads flush the partitions' files, as a node does, or one thread
/// copies the records to a shared log and flushes only that.</summary>
internal sealed class FloorFlusher
{
    public const string PerPartition = "flush-partitions", SharedLog = "flush-shared-log";

    private const int Threads = 16;
    private const int SharedLogBytes = 16 * ByteSizes.MiB, PageBytes = 4 * ByteSizes.KiB;

    private readonly BlockingCollection<Work> _queue = [];
    private readonly bool _isShared;
    private readonly Action _onFlushed;

    /// <param name="onFlushed">Called on a flushing thread.</param>
    public FloorFlusher(string way, Action onFlushed)
    {
        (_isShared, _onFlushed) = (way == SharedLog, onFlushed);
        for (var i = 0; i < (_isShared ? 1 : Threads); i++)
        {
            new Thread(_isShared ? FlushSharedLog : (ThreadStart)FlushPartitions) { IsBackground = true }.Start();
        }
    }

    private delegate int Synchronize(SafeFileHandle file);

    /// <returns>Completes when the records, which the file already has, are durable.</returns>
    public Task FlushAsync(SafeFileHandle file, ReadOnlySpan<byte> records)
    {
        var work = new Work(file, _isShared ? records.ToArray() : [], new TaskCompletionSource());
        _queue.Add(work);
        return work.Done.Task;
    }

    /// <summary>Like <see cref="DiskFlush"/>, it lets a preloaded library slow the function down.</summary>
    private static Synchronize Find(string function) =>
        Marshal.GetDelegateForFunctionPointer<Synchronize>(NativeLibrary.GetExport(NativeLibrary.GetMainProgramHandle(), function));

    private void FlushPartitions()
    {
        var flush = Find("fsync");
        foreach (var work in _queue.GetConsumingEnumerable())
        {
            try
            {
                Check.That(flush(work.File) == 0);
            }
            catch (ObjectDisposedException)
            {
                // The topic is deleted.
            }

            work.Done.SetResult();
            _onFlushed();
        }
    }

    /// <summary>The log is written in advance and reused, so that a flush changes no metadata.</summary>
    private void FlushSharedLog()
    {
        var (flush, path) = (Find("fdatasync"), Path.GetTempFileName());
        using var log = File.OpenHandle(path, FileMode.Open, FileAccess.Write);
        File.Delete(path);
        for (var at = 0; at < SharedLogBytes; at += PageBytes)
        {
            RandomAccess.Write(log, new byte[PageBytes], at);
        }

        Check.That(flush(log) == 0);
        for (var position = 0; ; position %= SharedLogBytes)
        {
            List<Work> group = [_queue.Take()];
            while (_queue.TryTake(out var next))
            {
                group.Add(next);
            }

            RandomAccess.Write(log, group.ConvertAll(work => (ReadOnlyMemory<byte>)work.Records), position);
            position += group.Sum(work => work.Records.Length);
            Check.That(flush(log) == 0);
            group.ForEach(work => work.Done.SetResult());
            _onFlushed();
        }
    }

    private sealed record Work(SafeFileHandle File, byte[] Records, TaskCompletionSource Done);
}
