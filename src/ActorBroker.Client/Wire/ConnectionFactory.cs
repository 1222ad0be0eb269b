namespace ActorBroker.Client.Wire;

/// <summary>Opens every connection of a client: those of the admin client, of producers and of consumers.</summary>
/// <param name="ConnectTimeout">Covers the TCP connection, TLS, version negotiation and authentication together.</param>
internal sealed record ConnectionFactory(
    IBrokerNetwork Network, TimeProvider Clock, string ClientId, ClientSecurity Security, TimeSpan ConnectTimeout)
{
    /// <param name="address"><c>host:port</c>, or a validated Akka address.</param>
    /// <exception cref="ConnectionLostException">The connection could not be opened.</exception>
    public Task<KafkaConnection> OpenAsync(string address) => OpenAsync(BrokerAddress.ParseContactPoint(address)!, CancellationToken.None);

    /// <param name="closed">Cancelled when the client closes.</param>
    /// <exception cref="ConnectionLostException">The connection could not be opened.</exception>
    public async Task<KafkaConnection> OpenAsync(BrokerAddress address, CancellationToken closed)
    {
        using var timeout = new CancellationTokenSource(ConnectTimeout, Clock);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, closed);
        var connection = await KafkaConnection.OpenAsync(Network, address, ClientId, Security, end.Token, Clock).ConfigureAwait(false);
        connection.Misrouting = new MisroutingDetector(Clock);
        return connection;
    }
}
