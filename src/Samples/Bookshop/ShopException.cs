namespace ActorBroker.Samples.Bookshop;

/// <summary>The shop cannot open, or its numbers are wrong. The message is for a person.</summary>
public sealed class ShopException(string message) : Exception(message);
