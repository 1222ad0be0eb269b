namespace ActorBroker.Scheduling;

#pragma warning disable RS0030 // implements dispatchers, which the simulation replaces

/// <summary>A thread as Linux's scheduler sees it.</summary>
internal sealed class KernelThread
{
    private readonly string _statusPath;

    private KernelThread(string folder) => _statusPath = Path.Combine(folder, "stat");

    /// <summary>Whether it runs or waits for a core. False if it sleeps, waits for a disk, or cannot be inspected.</summary>
    public bool IsRunnable
    {
        get
        {
            try
            {
                // The file begins with the thread's ID, its name in parentheses, and its state.
                using var file = File.OpenHandle(_statusPath);
                Span<byte> status = stackalloc byte[64];
                return status[..RandomAccess.Read(file, status, 0)].IndexOf(") R"u8) >= 0;
            }
            catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
            {
                return false;
            }
        }
    }

    /// <returns>Null without a /proc file system.</returns>
    public static KernelThread? FindCurrent() =>
        new FileInfo("/proc/thread-self").LinkTarget is { } folder ? new KernelThread(Path.Combine("/proc", folder)) : null;
}
