namespace ActorBroker.Log;

/// <summary>
/// A disk operation failed and left an unknown state. Take the partition offline, close the log and reopen it to recover.
/// </summary>
internal class LogIOException(string message, string path, Exception? cause = null) : IOException(message, cause)
{
    /// <summary>The file or folder that was worked on.</summary>
    public string Path { get; } = path;
}
