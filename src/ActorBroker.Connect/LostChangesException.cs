namespace ActorBroker.Connect;

/// <summary>A source cannot continue from its position without a gap. The framework stores that, and keeps the connector stopped even if
/// the server later accepts the position, as a restored one does once its log has grown again.</summary>
/// <param name="because">The cause. The framework adds the remedy.</param>
internal sealed class LostChangesException(string because, Exception? innerException = null) : Exception(because, innerException);
