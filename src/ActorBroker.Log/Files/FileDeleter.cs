using Microsoft.Win32.SafeHandles;

namespace ActorBroker.Log.Files;

#pragma warning disable RS0030 // part of the implementation of ILogFiles for a real disk

/// <summary>Deletes files without making the caller wait for a large one's cached pages and blocks to be freed.</summary>
/// <remarks>Any thread. Unix frees them when the last descriptor is closed, so the name goes at once, and another thread closes.</remarks>
internal sealed class FileDeleter
{
    private const long LargeBytes = ByteSizes.MiB;

    /// <summary>Each holds a thread and a descriptor. Beyond this number, callers wait.</summary>
    private const int PendingMax = 16;

    private readonly OnDemandThreads _threads = new("file-deleter", PendingMax);
    private int _pending;

    /// <summary>A missing file is no error.</summary>
    public void Delete(string path)
    {
        var file = new FileInfo(path);
        if (!file.Exists)
        {
            return;
        }

        var handle = file.Length >= LargeBytes && !OperatingSystem.IsWindows() ? TryOpen(path) : null;
        try
        {
            file.Delete();
        }
        finally
        {
            if (handle is not null)
            {
                Close(handle);
            }
        }
    }

    /// <summary>Deleting needs neither a free descriptor nor permission to read.</summary>
    private static SafeFileHandle? TryOpen(string path)
    {
        try
        {
            return File.OpenHandle(path, share: FileShare.ReadWrite | FileShare.Delete);
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    private void Close(SafeFileHandle handle)
    {
        if (Interlocked.Increment(ref _pending) > PendingMax)
        {
            CloseNow();
            return;
        }

        try
        {
            _threads.Enqueue(CloseNow);
        }
        catch (OutOfMemoryException)
        {
            handle.Dispose();    // no thread could be started; the queued call still does the counting later
        }

        void CloseNow()
        {
            handle.Dispose();
            Interlocked.Decrement(ref _pending);
        }
    }
}
