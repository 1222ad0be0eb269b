using System.Runtime.InteropServices;

namespace ActorBroker.Cli;

/// <summary>Detects closed standard streams (<c>&gt;&amp;-</c>). On Unix, the runtime then reuses their descriptors for internal files, on
/// which a read blocks forever and a write does harm.</summary>
internal static partial class StandardStream
{
    private const int GetFlags = 1;       // F_GETFD, fcntl(2)
    private const int CloseOnExec = 1;    // FD_CLOEXEC

    /// <summary>Whether the descriptor was inherited. One that the runtime opened has close-on-exec set.</summary>
    /// <param name="number">0 input, 1 output, 2 errors.</param>
    public static bool IsOpen(int number) => OperatingSystem.IsWindows() || (FileControl(number, GetFlags) & CloseOnExec) == 0;

    [LibraryImport("libc", EntryPoint = "fcntl")]
    private static partial int FileControl(int file, int command);
}
