namespace ActorBroker.Storage;

/// <summary>Whether the disk with the data folder has room for what clients write.</summary>
/// <remarks>Any thread reads it; <see cref="DiskWatchActor"/> alone writes.</remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class DiskSpace
{
    private string? _shortage;

    /// <summary>Why producers are refused, for people; null: they are not.</summary>
    public string? Shortage
    {
        get => Volatile.Read(ref _shortage);
        internal set => Volatile.Write(ref _shortage, value);
    }
}
