namespace ActorBroker.Cli.Commands;

/// <summary>Prints a status line to standard error, if that is a terminal, when the status changes, and at most once a second.</summary>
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
