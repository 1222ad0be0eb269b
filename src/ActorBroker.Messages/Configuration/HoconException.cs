namespace ActorBroker.Messages.Configuration;

/// <summary>A configuration text cannot be read. The message names the file or option, and the line.</summary>
internal sealed class HoconException(string message, Exception? cause = null) : Exception(message, cause);
