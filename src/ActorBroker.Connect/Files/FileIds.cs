using System.Runtime.InteropServices;
using System.Text;
using Microsoft.Win32.SafeHandles;

namespace ActorBroker.Connect.Files;

/// <summary>Numbers that stay with a file when it is renamed, and differ for a file that takes its place. They are 0 where the system has
/// none.</summary>
/// <remarks>.NET has no inode numbers, and on Linux no creation times. An inode number alone is reused as soon as its file is deleted.
/// Source: statx(2), whose structure is the same on every architecture.</remarks>
internal static class FileIds
{
    private const int WorkingDirectory = -100, EmptyPath = 0x1000;
    private const uint Inode = 0x100, BirthTime = 0x800;
    private const int StatusBytes = 256, InodeAt = 32, BirthSecondsAt = 80, BirthNanosecondsAt = 88;

    /// <summary>musl has the function only since 1.2.5.</summary>
    private static readonly bool HasStatx =
        OperatingSystem.IsLinux() && NativeLibrary.TryGetExport(NativeLibrary.GetMainProgramHandle(), "statx", out _);

    public static long Of(FileInfo file) => !OperatingSystem.IsLinux() ? file.CreationTimeUtc.Ticks
        : Read(WorkingDirectory, Encoding.UTF8.GetBytes($"{file.FullName}\0"), 0);

    /// <param name="file">The caller keeps it open.</param>
    public static long Of(SafeFileHandle file) =>
        !OperatingSystem.IsLinux() ? File.GetCreationTimeUtc(file).Ticks : Read((int)file.DangerousGetHandle(), [0], EmptyPath);

    private static long Read(int descriptor, byte[] path, int flags)
    {
        Span<byte> status = stackalloc byte[StatusBytes];
        if (!HasStatx || Statx(descriptor, ref path[0], flags, Inode | BirthTime, ref status[0]) != 0) return 0;
        var born = (MemoryMarshal.Read<uint>(status) & BirthTime) == 0 ? 0
            : (MemoryMarshal.Read<long>(status[BirthSecondsAt..]) * 1_000_000_000) + MemoryMarshal.Read<uint>(status[BirthNanosecondsAt..]);
        return born ^ long.RotateLeft(MemoryMarshal.Read<long>(status[InodeAt..]), 32);
    }

    [DllImport("libc", EntryPoint = "statx")]
    private static extern int Statx(int descriptor, ref byte path, int flags, uint mask, ref byte status);
}
