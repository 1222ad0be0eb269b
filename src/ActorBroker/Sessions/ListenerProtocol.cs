namespace ActorBroker.Sessions;

/// <summary>A listener's security.protocol.</summary>
internal enum ListenerProtocol
{
    Plaintext,

    /// <summary>TLS.</summary>
    Ssl,

    /// <summary>SASL authentication without TLS.</summary>
    SaslPlaintext,
    SaslSsl,
}
