using System.Text;
using ActorBroker.Administration;

namespace ActorBroker.Cli.Output;

/// <summary>Standard error, on which each suggested command gets the options that select the cluster. Many such texts come from a node
/// or a library, which know nothing of the command line.</summary>
internal sealed class AdviceWriter(TextWriter error) : TextWriter
{
    /// <summary>Empty until the command line is parsed.</summary>
    public IReadOnlyList<string> Options { get; set; } = [];

    public override Encoding Encoding => error.Encoding;

    public override void Write(char value) => error.Write(value);

    public override void Write(string? value) => error.Write(Complete(value));

    public override void WriteLine() => error.WriteLine();

    public override void WriteLine(string? value) => error.WriteLine(Complete(value));

    public override Task WriteAsync(string? value) => error.WriteAsync(Complete(value));

    public override Task WriteLineAsync() => error.WriteLineAsync();

    public override Task WriteLineAsync(string? value) => error.WriteLineAsync(Complete(value));

    public override Task WriteLineAsync(ReadOnlyMemory<char> buffer, CancellationToken cancellationToken = default) =>
        error.WriteLineAsync(Complete(buffer.ToString()).AsMemory(), cancellationToken);

    public override void Flush() => error.Flush();

    private string Complete(string? text) => PrintedCommands.Complete(text ?? "", Options);
}
