
namespace ActorBroker.Client;

/// <summary>Base class of this client's errors, except for invalid arguments and settings.</summary>
/// <param name="error">The broker's reason; <see cref="SessionError.None"/> when it is the client's own.</param>
/// <param name="isRetriable">Whether the same call may succeed later.</param>
public class BrokerException(SessionError error, bool isRetriable, string message, Exception? innerException = null)
    : Exception(message, innerException)
{
    public BrokerException(SessionError error, string message)
        : this(error, SessionErrors.IsRetriable(error), message)
    {
    }

    /// <inheritdoc cref="BrokerException(SessionError, bool, string, Exception)" path="/param[@name='error']"/>
    public SessionError Error { get; } = error;

    /// <inheritdoc cref="BrokerException(SessionError, bool, string, Exception)" path="/param[@name='isRetriable']"/>
    public bool IsRetriable { get; } = isRetriable;

    /// <summary>The broker's last error message, or the connection error; empty if there is none.</summary>
    public string Reason { get; internal set; } = "";

    /// <summary>Whether the connection could not be opened, so that the request was never sent.</summary>
    internal bool WasNotSent { get; init; }
}
