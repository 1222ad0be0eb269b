namespace ActorBroker.Cli;

/// <summary>The terminal that the output goes to, where it can be drawn on.</summary>
/// <param name="Size">In characters, as it is now.</param>
/// <param name="ReadKey">A key that was pressed and not read yet; null: none. Does not wait.</param>
internal sealed record Screen(Func<(int Width, int Height)> Size, Func<char?> ReadKey)
{
    /// <summary>Whether terminals here obey escape sequences. Windows' old console shows them as text.</summary>
    public static bool AreEscapesObeyed(Func<string, string?> environment) => environment("TERM") is { Length: > 0 } kind
        ? kind != "dumb"
        : !OperatingSystem.IsWindows() || (environment("WT_SESSION") ?? environment("TERM_PROGRAM")) is not null;

    public static Screen OfProcess() => new(
        () => Console.WindowWidth > 0 && Console.WindowHeight > 0 ? (Console.WindowWidth, Console.WindowHeight) : (80, 24),
        () => !Console.IsInputRedirected && Console.KeyAvailable ? Console.ReadKey(intercept: true).KeyChar : null);
}
