namespace ActorBroker.Cli.Commands;

/// <summary>What is left to do, for people who watch: a line on the error stream when it has changed, one a second at most.</summary>
internal sealed class Progress(CliIo io)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);
    private string _told = "";
    private long? _toldAt;

    public void Tell(string left)
    {
        if (!io.IsInteractive || left == _told || (_toldAt is { } before && io.Clock.GetElapsedTime(before) < Interval)) return;
        (_told, _toldAt) = (left, io.Clock.GetTimestamp());
        io.Error.WriteLine(left);
    }
}
