namespace ActorBroker.Log;

/// <summary>A step of a <see cref="LogCleaning"/>. It can run on any thread while the log is in use, because it writes only staging
/// files.</summary>
/// <remarks>The log's owner creates the step, has it advanced incrementally, and completes it.</remarks>
internal abstract class CleaningStep : IDisposable
{
    /// <summary>Processes about the given number of bytes.</summary>
    /// <returns>False when the step is complete.</returns>
    /// <exception cref="LogCorruptException">A segment is corrupt.</exception>
    /// <exception cref="LogIOException">A disk operation failed.</exception>
    public abstract bool Advance(int bytes);

    public abstract void Dispose();
}
