namespace ActorBroker.Log;

/// <summary>A part of a <see cref="LogCleaning"/> that any thread may carry out, while the log is written and read: it only reads files, and writes such as
/// are not the log's yet.</summary>
/// <remarks>Begun by the log's owner, carried out bit by bit, and given back to the owner.</remarks>
public abstract class CleaningStep : IDisposable
{
    /// <summary>Goes on for about so many bytes of the log.</summary>
    /// <returns>False: it is done.</returns>
    /// <exception cref="LogCorruptException">There are bytes that are not what was written.</exception>
    /// <exception cref="LogIOException">A disk operation failed.</exception>
    public abstract bool Advance(int bytes);

    public abstract void Dispose();
}
