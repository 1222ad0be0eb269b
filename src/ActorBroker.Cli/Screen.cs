namespace ActorBroker.Cli;

/// <summary>The terminal of the output, for full-screen drawing.</summary>
/// <param name="Size">The current size in characters.</param>
/// <param name="ReadKey">Returns a pending key press, or null. Does not block.</param>
internal sealed record Screen(Func<(int Width, int Height)> Size, Func<char?> ReadKey)
{
    /// <summary>Whether the terminal supports escape sequences. The legacy Windows console prints them as text.</summary>
    public static bool SupportsEscapes(Func<string, string?> environment) => environment("TERM") is { Length: > 0 } kind
        ? kind != "dumb"
        : !OperatingSystem.IsWindows() || (environment("WT_SESSION") ?? environment("TERM_PROGRAM")) is not null;

    public static Screen OfProcess() => new(
        () => Console.WindowWidth > 0 && Console.WindowHeight > 0 ? (Console.WindowWidth, Console.WindowHeight) : (80, 24),
        () => !Console.IsInputRedirected && Console.KeyAvailable ? Console.ReadKey(intercept: true).KeyChar : null);
}
