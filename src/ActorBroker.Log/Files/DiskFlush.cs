using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace ActorBroker.Log.Files;

#pragma warning disable RS0030 // the one place that flushes a real disk

/// <summary>Flushes files and directories, and checks the result.</summary>
/// <remarks>Never repeat a failed flush: the kernel reports a lost write once, and then treats its pages as clean. For that reason the
/// exception does not carry the error number, so that a failed flush is not mistaken for a full disk, which is recoverable.</remarks>
internal static unsafe partial class DiskFlush
{
    private const int Interrupted = 4, InputOutput = 5, Invalid = 22, NoSuchControl = 25;

    /// <summary>Writes the stream's buffer, and makes the file durable.</summary>
    /// <exception cref="IOException">The data may not be on the disk.</exception>
    public static void File(FileStream file)
    {
        ArgumentNullException.ThrowIfNull(file);
        file.Flush();
        try
        {
            File(file.SafeFileHandle);
        }
        catch (IOException cause)
        {
            throw DiskFiles.ToLogException("flush", file.Name, cause);
        }
    }

    /// <summary>Makes creations, renames and deletions in a directory durable.</summary>
    /// <exception cref="IOException">They may not be on the disk.</exception>
    public static void Folder(string path) => DiskFiles.Attempt("flush folder", path, static path =>
    {
        // Windows makes directory entries durable with the file, and has no call for the directory.
        if (OperatingSystem.IsWindows()) return true;

        const int ReadOnly = 0;
        var descriptor = Open(path, ReadOnly);    // File.OpenHandle refuses directories
        if (descriptor < 0)
        {
            var code = Marshal.GetLastPInvokeError();
            throw new IOException(Marshal.GetPInvokeErrorMessage(code), code);
        }

        using var handle = new SafeFileHandle(descriptor, ownsHandle: true);
        var error = Synchronize(handle, onlyData: false);
        return error == 0 || IsUnsupported(error) ? true : throw Failure("fsync", error);    // some network file systems lack it
    });

    internal static void File(SafeFileHandle handle, bool onlyData = false)
    {
        if (OperatingSystem.IsWindows())
        {
            RandomAccess.FlushToDisk(handle);
        }
        else if (Synchronize(handle, onlyData) is not 0 and var error)
        {
            throw Failure("fsync", error);
        }
    }

    /// <summary>The error that closing the file would report and .NET would ignore, as NFS, SMB and FUSE do for delayed writes.</summary>
    internal static IOException? FindCloseError(SafeFileHandle handle)
    {
        // These file systems report the error on every close, so a duplicate can be closed while other threads still use the original.
        if (OperatingSystem.IsWindows() || Duplicate(handle) is not (>= 0 and var copy)) return null;
        return Call(Unix.Close, copy) is not (0 or Interrupted) and var error ? Failure("close", error) : null;
    }

    /// <returns>The error number, or 0.</returns>
    private static int Synchronize(SafeFileHandle handle, bool onlyData)
    {
        var isHeld = false;
        try
        {
            handle.DangerousAddRef(ref isHeld);
            int error;
            do
            {
                error = SynchronizeOnce((int)handle.DangerousGetHandle(), onlyData);
            }
            while (error == Interrupted);
            return error;
        }
        finally
        {
            if (isHeld) handle.DangerousRelease();
        }
    }

    private static int SynchronizeOnce(int descriptor, bool onlyData)
    {
        // On macOS, fsync leaves the data in the drive's cache. Use F_FULLFSYNC wherever the file system supports it.
        const int FullSync = 51;
        if (OperatingSystem.IsMacOS())
        {
            var error = Control(descriptor, FullSync) < 0 ? Marshal.GetLastPInvokeError() : 0;
            if (!IsUnsupported(error)) return error;
        }

        return Call(onlyData ? Unix.SyncData : Unix.Sync, descriptor);
    }

    private static int Call(nint function, int descriptor) =>
        ((delegate* unmanaged<int, int>)function)(descriptor) >= 0 ? 0
        : Marshal.GetLastSystemError() is not 0 and var error ? error
        : InputOutput;

    /// <summary>EINVAL, ENOTTY, or ENOTSUP and EOPNOTSUPP, whose numbers depend on the system.</summary>
    private static bool IsUnsupported(int error) =>
        error is Invalid or NoSuchControl || (OperatingSystem.IsLinux() ? error == 95 : error is 45 or 102);

    private static IOException Failure(string call, int error) => new($"{call} failed: {Marshal.GetPInvokeErrorMessage(error)}");

    [LibraryImport("libc", EntryPoint = "open", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Open(string path, int flags);

    [LibraryImport("libc", EntryPoint = "fcntl", SetLastError = true)]
    private static partial int Control(int descriptor, int command);

    [LibraryImport("libc", EntryPoint = "dup")]
    private static partial int Duplicate(SafeFileHandle handle);

    /// <summary>A separate class, so that its static initializer, which looks up Unix functions, never runs on Windows.</summary>
    private static class Unix
    {
        public static readonly nint Sync = NativeFunctions.Find("fsync"), Close = NativeFunctions.Find("close");
        public static readonly nint SyncData = OperatingSystem.IsLinux() ? NativeFunctions.Find("fdatasync") : Sync;
    }
}
