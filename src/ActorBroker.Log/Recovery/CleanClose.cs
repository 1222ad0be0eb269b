namespace ActorBroker.Log;

/// <summary>The clean-close marker: the state of the fully flushed log. Sizes are in bytes.</summary>
internal sealed record CleanClose(Offset End, Offset ActiveBase, long LogBytes, long IndexBytes, long TimeIndexBytes);
