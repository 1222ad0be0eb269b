using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace ActorBroker.Log.Files;

/// <summary>The first page of a file, mapped into memory on Linux. A write changes the page cache without a system call, and so survives
/// the process like any other write.</summary>
/// <remarks>Owner: one <see cref="DiskFile"/>. The mapping needs no descriptor, so it outlasts the eviction of the file's handle.</remarks>
internal sealed partial class MappedPage : SafeHandleMinusOneIsInvalid
{
    private const int Bytes = 4 * ByteSizes.KiB;
    private const int ReadWrite = 3, Shared = 1;

    /// <summary>A sixteenth of the mappings that Linux allows a process by default. The runtime needs the others.</summary>
    private const int CountMax = 4096;

    private static int _count;

    public MappedPage()
        : base(ownsHandle: true)
    {
    }

    /// <returns>Null on other systems, if the file system refuses, or if too many pages are mapped.</returns>
    public static MappedPage? TryMap(SafeFileHandle file)
    {
        if (!OperatingSystem.IsLinux() || !Environment.Is64BitProcess || Volatile.Read(ref _count) >= CountMax) return null;
        var page = Map(0, Bytes, ReadWrite, Shared, file, 0);
        if (page.IsInvalid)
        {
            page.Dispose();
            return null;
        }

        Interlocked.Increment(ref _count);
        return page;
    }

    /// <summary>Copies in native code: a page fault can wait for the disk, and in managed code it would hold up the garbage collector,
    /// and with it every thread.</summary>
    /// <param name="bytes">At most as many as the file has.</param>
    public void Write(ReadOnlySpan<byte> bytes)
    {
        Check.AtMost(bytes.Length, Bytes);
        Copy(this, bytes, bytes.Length);
    }

    protected override bool ReleaseHandle()
    {
        Interlocked.Decrement(ref _count);
        return Unmap(handle, Bytes) == 0;
    }

    [LibraryImport("libc", EntryPoint = "mmap")]
    private static partial MappedPage Map(nint address, nint length, int protection, int flags, SafeFileHandle file, long position);

    [LibraryImport("libc", EntryPoint = "munmap")]
    private static partial int Unmap(nint address, nint length);

    [LibraryImport("libc", EntryPoint = "memcpy")]
    private static partial nint Copy(MappedPage to, ReadOnlySpan<byte> from, nint length);
}
