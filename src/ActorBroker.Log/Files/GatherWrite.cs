using System.Buffers;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace ActorBroker.Log.Files;

/// <summary>Writes many buffers to one place in a file with one system call, without allocating.</summary>
/// <remarks>The framework's gathering write allocates 40 bytes per buffer, and this is the hottest path.</remarks>
internal static unsafe class GatherWrite
{
    /// <summary>Buffers per call: half of what Linux takes (IOV_MAX), so that the list fits 8 KiB of stack.</summary>
    private const int BuffersMax = 512;

    private const int Interrupted = 4;

    /// <summary>Whether this system's pwritev(2) is known to look as declared here.</summary>
    public static bool IsAvailable => OperatingSystem.IsLinux() && Environment.Is64BitProcess;

    /// <exception cref="IOException">The write failed; the content of the range is unknown.</exception>
    public static void Write(SafeFileHandle handle, IReadOnlyList<ReadOnlyMemory<byte>> buffers, long position)
    {
        Check.That(IsAvailable);
        for (var first = 0; first < buffers.Count; first += BuffersMax)
        {
            position += WriteSome(handle, buffers, first, Math.Min(BuffersMax, buffers.Count - first), position);
        }
    }

    private static long WriteSome(SafeFileHandle handle, IReadOnlyList<ReadOnlyMemory<byte>> buffers, int first, int count, long position)
    {
        var pins = BufferPool<MemoryHandle>.Shared.Rent(count);
        var pinned = 0;
        try
        {
            var vectors = stackalloc IoVector[BuffersMax];
            var total = 0L;
            for (; pinned < count; pinned++)
            {
                pins[pinned] = buffers[first + pinned].Pin();
                vectors[pinned] = new IoVector { Base = (byte*)pins[pinned].Pointer, Length = (nuint)buffers[first + pinned].Length };
                total += buffers[first + pinned].Length;
            }

            WriteAll(handle, vectors, count, position, total);
            return total;
        }
        finally
        {
            for (var i = 0; i < pinned; i++) pins[i].Dispose();
            BufferPool<MemoryHandle>.Shared.Return(pins, clearArray: true);
        }
    }

    private static void WriteAll(SafeFileHandle handle, IoVector* vectors, int count, long position, long left)
    {
        while (left > 0)
        {
            var written = Write(handle, vectors, count, position, out var code);
            if (written < 0)
            {
                if (code == Interrupted) continue;
                throw new IOException(Marshal.GetPInvokeErrorMessage(code), code);
            }

            if (written == 0) throw new IOException("the system wrote nothing");

            // A write may be partial, for example when the disk fills up. The next call then returns the error.
            (position, left) = (position + written, left - written);
            for (; count > 0 && (nuint)written >= vectors->Length; vectors++, count--) written -= (nint)vectors->Length;
            if (count == 0) continue;
            vectors->Base += written;
            vectors->Length -= (nuint)written;
        }
    }

    private static nint Write(SafeFileHandle handle, IoVector* vectors, int count, long position, out int error)
    {
        var isHeld = false;
        try
        {
            handle.DangerousAddRef(ref isHeld);
            var write = (delegate* unmanaged<int, IoVector*, int, long, nint>)Linux.WriteVectors;
            var written = write((int)handle.DangerousGetHandle(), vectors, count, position);
            error = Marshal.GetLastSystemError();
            return written;
        }
        finally
        {
            if (isHeld) handle.DangerousRelease();
        }
    }

    /// <summary>A separate class, so that its static initializer, which looks up pwritev, runs only on Linux.</summary>
    private static class Linux
    {
        public static readonly nint WriteVectors = NativeFunctions.Find("pwritev");
    }

    /// <summary>struct iovec.</summary>
    private struct IoVector
    {
        public byte* Base;
        public nuint Length;
    }
}
