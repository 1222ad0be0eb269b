using System.Collections.Concurrent;
using System.Runtime.InteropServices;
using ActorBroker.Log.Files;
using Microsoft.Win32.SafeHandles;

namespace ActorBroker.Benchmarks.Floor;

/// <summary>Makes written records durable. One thread copies all that wait to a shared log, with one write and one flush and without a
/// timer. Large batches flush their own files. Unlike a node, it reuses the log without flushing the partitions' files first.</summary>
internal sealed class FloorFlusher
{
    private const int SharedLogBytes = 16 * ByteSizes.MiB, PageBytes = 4 * ByteSizes.KiB;
    private const int SharedBatchBytesMax = 256 * ByteSizes.KiB;
    private const int OwnFileThreads = 16;

    private readonly BlockingCollection<Small> _small = [];
    private readonly BlockingCollection<Large> _large = [];
    private readonly Action? _onFlushed;

    /// <param name="onFlushed">Called on a flushing thread.</param>
    public FloorFlusher(Action? onFlushed = null)
    {
        _onFlushed = onFlushed;
        new Thread(FlushSharedLog) { IsBackground = true }.Start();
        for (var i = 0; i < OwnFileThreads; i++)
        {
            new Thread(FlushOwnFiles) { IsBackground = true }.Start();
        }
    }

    private delegate int Synchronize(SafeFileHandle file);

    /// <returns>Completes when the records, which the file already has, are durable.</returns>
    public Task FlushAsync(SafeFileHandle file, ReadOnlySpan<byte> records)
    {
        // Responses are sent on other threads, so that the next flush starts at once.
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        if (records.Length > SharedBatchBytesMax) _large.Add(new Large(file, done));
        else _small.Add(new Small(records.ToArray(), done));
        return done.Task;
    }

    /// <summary>Like <see cref="DiskFlush"/>, it lets a preloaded library slow the function down.</summary>
    private static Synchronize Find(string function) =>
        Marshal.GetDelegateForFunctionPointer<Synchronize>(NativeLibrary.GetExport(NativeLibrary.GetMainProgramHandle(), function));

    private void FlushOwnFiles()
    {
        var flush = Find("fsync");
        foreach (var (file, done) in _large.GetConsumingEnumerable())
        {
            try
            {
                Check.That(flush(file) == 0);
            }
            catch (ObjectDisposedException)
            {
                // The topic is deleted.
            }

            done.SetResult();
            _onFlushed?.Invoke();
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
        for (var position = 0; ;)
        {
            List<Small> group = [_small.Take()];
            while (_small.TryTake(out var next))
            {
                group.Add(next);
            }

            var bytes = group.Sum(each => each.Records.Length);
            position = position + bytes > SharedLogBytes ? 0 : position;
            RandomAccess.Write(log, group.ConvertAll(each => (ReadOnlyMemory<byte>)each.Records), position);
            position += bytes;
            Check.That(flush(log) == 0);
            group.ForEach(each => each.Done.SetResult());
            _onFlushed?.Invoke();
        }
    }

    private sealed record Small(byte[] Records, TaskCompletionSource Done);

    private sealed record Large(SafeFileHandle File, TaskCompletionSource Done);
}
