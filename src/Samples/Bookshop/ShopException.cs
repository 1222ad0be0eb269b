namespace ActorBroker.Samples.Bookshop;

/// <summary>The shop cannot start, or a result is wrong. The message is shown to the user.</summary>
public sealed class ShopException(string message) : Exception(message);
