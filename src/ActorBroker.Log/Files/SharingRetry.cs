namespace ActorBroker.Log.Files;

#pragma warning disable RS0030 // part of the implementation of ILogFiles for a real disk

/// <summary>Repeats an operation that Windows refuses because the file is open elsewhere for a moment: in a virus scanner, the
/// search indexer, or a reader on another thread. On other systems the operation runs once.</summary>
internal static class SharingRetry
{
    private const int SharingViolation = unchecked((int)0x80070020), AccessDenied = unchecked((int)0x80070005);
    private const int FolderNotEmpty = unchecked((int)0x80070091);

    /// <summary>The pauses double from 1 ms up to this, about two seconds in total.</summary>
    private const int PauseMaxMs = 1024;

    /// <summary>Blocks. Throws the exception of the last attempt.</summary>
    public static void Run(Action change) => Run(() =>
    {
        change();
        return true;
    });

    /// <inheritdoc cref="Run(Action)"/>
    public static T Run<T>(Func<T> operation)
    {
        ArgumentNullException.ThrowIfNull(operation);
        for (var pauseMs = 1; ; pauseMs *= 2)
        {
            try
            {
                return operation();
            }
            catch (Exception cause) when (pauseMs <= PauseMaxMs && IsInUse(cause))
            {
                Thread.Sleep(pauseMs);
            }
        }
    }

    /// <summary>Whether Windows may have refused an operation only because a file is open.</summary>
    public static bool IsInUse(Exception cause) => OperatingSystem.IsWindows()
        && cause is UnauthorizedAccessException or IOException { HResult: SharingViolation or AccessDenied or FolderNotEmpty };
}
