using ActorBroker.Cli.Commands;
using ActorBroker.Cli.Output;
using Microsoft.Win32.SafeHandles;

namespace ActorBroker.Cli;

/// <summary>What a command reads from and writes to; a test hands in streams of its own.</summary>
/// <param name="Input">Bytes as they come; values are not text.</param>
/// <param name="Output">What scripts read.</param>
/// <param name="Error">For people: errors, warnings, the summary of a run.</param>
/// <param name="IsInteractive">True when a person watches <paramref name="Error"/>: progress is shown.</param>
/// <param name="IsTyped">True when <paramref name="Input"/> is a person's keyboard.</param>
internal sealed record CliIo(Stream Input, Stream Output, TextWriter Error, bool IsInteractive, TimeProvider Clock, bool IsTyped = false) : IDisposable
{
    /// <summary>Null: <see cref="Output"/> is no terminal that can be drawn on.</summary>
    public Screen? Screen { get; init; }

    public Palette OutputPalette { get; init; }

    public Palette ErrorPalette { get; init; }

    /// <summary>Runs <c>query</c> in this process. Null in the main tool, which has no SQL engine.</summary>
    public Func<CommandContext, Task>? QueryEngine { get; init; }

    /// <summary>Reads an environment variable that configures an object store.</summary>
    public Func<string, string?> Variable { get; init; } = Environment.GetEnvironmentVariable;

    public static CliIo OfProcess()
    {
        var isObeyed = Screen.AreEscapesObeyed(Environment.GetEnvironmentVariable);
        var isScreen = isObeyed && !Console.IsOutputRedirected;
        return new(
            StandardStream.IsOpen(0) ? Console.OpenStandardInput() : Stream.Null,
            StandardStream.IsOpen(1) ? OutputOfProcess() : Stream.Null,
            StandardStream.IsOpen(2) ? Console.Error : TextWriter.Null,
            !Console.IsErrorRedirected,
            TimeProvider.System,
            !Console.IsInputRedirected)
        {
            Screen = isScreen ? Screen.OfProcess() : null,
            OutputPalette = Palette.Of(isScreen, Environment.GetEnvironmentVariable),
            ErrorPalette = Console.IsErrorRedirected ? default : Palette.Of(isObeyed, Environment.GetEnvironmentVariable),
        };
    }

    /// <summary>A line for people about something that did not stop the command.</summary>
    public Task WarnAsync(string text) => Error.WriteLineAsync($"{ErrorPalette.Paint("warning:", Tone.Warning)} {text}");

    public void Dispose()
    {
        Input.Dispose();
        Output.Dispose();
    }

    /// <summary>The console's stream tells nobody that a pipe's reader has gone: <c>consume --follow | head</c> would never end. A file
    /// stream does, but moves no offset that a script's next command could go on from, so it is for pipes only.</summary>
    private static Stream OutputOfProcess()
    {
        if (OperatingSystem.IsWindows() || !Console.IsOutputRedirected) return Console.OpenStandardOutput();
        var output = new FileStream(new SafeFileHandle(1, ownsHandle: false), FileAccess.Write, bufferSize: 0);
        return output.CanSeek ? Console.OpenStandardOutput() : output;
    }
}
