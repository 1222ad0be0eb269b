using ActorBroker.Backup;
using ActorBroker.Cli.Commands;
using ActorBroker.Cli.Output;
using Microsoft.Win32.SafeHandles;

namespace ActorBroker.Cli;

/// <summary>A command's input and output streams, which tests replace.</summary>
/// <param name="Input">Raw bytes, because values need not be text.</param>
/// <param name="Output">The result, which scripts read.</param>
/// <param name="Error">Errors, warnings and the summary of a run.</param>
/// <param name="IsInteractive">Whether <paramref name="Error"/> is a terminal, which enables progress output.</param>
/// <param name="IsInputTerminal">Whether <paramref name="Input"/> is a terminal.</param>
internal sealed record CliIo(
    Stream Input, Stream Output, TextWriter Error, bool IsInteractive, TimeProvider Clock, bool IsInputTerminal = false)
    : IDisposable
{
    /// <summary>Null unless <see cref="Output"/> is a terminal that supports escape sequences.</summary>
    public Screen? Screen { get; init; }

    public Palette OutputPalette { get; init; }

    public Palette ErrorPalette { get; init; }

    /// <summary>Runs <c>query</c> in this process. Null in the main tool, which has no SQL engine.</summary>
    public Func<CommandContext, Task>? QueryEngine { get; init; }

    /// <summary>Lets <c>erase</c> search tables in this process. Null in the main tool, which has no Parquet reader.</summary>
    public Erasure.TableReader? TableReader { get; init; }

    /// <summary>Reads an environment variable that configures an object store.</summary>
    public Func<string, string?> Variable { get; init; } = Environment.GetEnvironmentVariable;

    public static CliIo OfProcess()
    {
        var supportsEscapes = Screen.SupportsEscapes(Environment.GetEnvironmentVariable);
        var isScreen = supportsEscapes && !Console.IsOutputRedirected;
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
            ErrorPalette = Console.IsErrorRedirected ? default : Palette.Of(supportsEscapes, Environment.GetEnvironmentVariable),
        };
    }

    /// <summary>Writes a warning to standard error.</summary>
    public Task WarnAsync(string text) => Error.WriteLineAsync($"{ErrorPalette.Paint("warning:", TextStyle.Warning)} {text}");

    public BackupIo ForBackup() => new(Clock, Error, IsInteractive ? (done, total) => Bar.Of(done, total, ErrorPalette) : null);

    public void Dispose()
    {
        Input.Dispose();
        Output.Dispose();
    }

    /// <summary>The console's stream ignores a broken pipe, so <c>consume --follow | head</c> would never end. A file stream reports it,
    /// but does not advance the file offset that a script's next command continues from, so it is used for pipes only.</summary>
    private static Stream OutputOfProcess()
    {
        if (OperatingSystem.IsWindows() || !Console.IsOutputRedirected) return Console.OpenStandardOutput();
        var output = new FileStream(new SafeFileHandle(1, ownsHandle: false), FileAccess.Write, bufferSize: 0);
        return output.CanSeek ? Console.OpenStandardOutput() : output;
    }
}
