using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ActorBroker.Client.Wire;

namespace ActorBroker.Client.Tests.Wire;

public sealed class TlsSocketTests : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly string _authority = Path.GetTempFileName();

    public TlsSocketTests() => _listener.Start();

    private BrokerAddress Address => new("127.0.0.1", ((IPEndPoint)_listener.LocalEndpoint).Port);

    public void Dispose()
    {
        _listener.Dispose();
        File.Delete(_authority);
    }

    [Fact]
    public async Task A_closed_connection_fails_as_any_other_socket_does()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var made = new CertificateRequest("CN=broker", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        using var certificate = X509CertificateLoader.LoadPkcs12(made.Export(X509ContentType.Pkcs12), null);
        await File.WriteAllTextAsync(_authority, certificate.ExportCertificatePem());
        var inner = await SocketNetwork.Instance.ConnectAsync(Address, default);
        await using var broker = new SslStream(new NetworkStream(await _listener.AcceptSocketAsync(), ownsSocket: true));
        var greeted = broker.AuthenticateAsServerAsync(certificate);
        var socket = await TlsSocket.OpenAsync(inner, "broker", new ClientSecurity { UsesTls = true, Authorities = _authority }, default);
        await greeted;

        socket.Dispose();

        foreach (var closed in new[] { socket, inner })
        {
            var send = await Assert.ThrowsAsync<IOException>(() => closed.SendAsync([new byte[1]]));
            var receive = await Assert.ThrowsAsync<IOException>(() => closed.ReceiveAsync(new byte[1]).AsTask());
            Assert.All([send, receive], failure => Assert.Equal("the connection is closed", failure.Message));
        }
    }
}
