using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace ActorBroker.Client.Wire;

/// <summary>TLS over any <see cref="IBrokerSocket"/>.</summary>
internal sealed class TlsSocket : IBrokerSocket
{
    public const string NoTls = "the TLS handshake failed";

    private readonly SslStream _stream;
    private readonly byte[] _record = new byte[TlsRecords.BytesMax];

    private TlsSocket(SslStream stream) => _stream = stream;

    /// <summary>Performs the handshake, and takes ownership of the inner socket.</summary>
    /// <param name="host">The name that the broker's certificate must match.</param>
    /// <exception cref="IOException">The handshake failed; the message says why.</exception>
    public static async Task<TlsSocket> OpenAsync(IBrokerSocket inner, string host, ClientSecurity security, CancellationToken cancel)
    {
        var stream = new SslStream(new SocketStream(inner));
        using var cut = cancel.Register(inner.Dispose);    // disposing is the only way to cancel a socket's pending operation
        try
        {
            await stream.AuthenticateAsClientAsync(OptionsFor(host, security), cancel).ConfigureAwait(false);
            return new TlsSocket(stream);
        }
        catch (Exception cause)
            when (cause is AuthenticationException or CryptographicException or IOException or UnauthorizedAccessException
                or ArgumentException)
        {
            await stream.DisposeAsync().ConfigureAwait(false);
            cancel.ThrowIfCancellationRequested();
            throw new IOException($"{NoTls}: {cause.InnerException?.Message ?? cause.Message}", cause);
        }
        catch
        {
            await stream.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    public async Task SendAsync(IReadOnlyList<ReadOnlyMemory<byte>> segments)
    {
        try
        {
            await TlsRecords.WriteAsync(segments, _record, bytes => _stream.WriteAsync(bytes)).ConfigureAwait(false);
        }
        catch (ObjectDisposedException cause)
        {
            throw SocketNetwork.Lost(cause);
        }
    }

    public async ValueTask<int> ReceiveAsync(Memory<byte> buffer)
    {
        try
        {
            return await _stream.ReadAsync(buffer).ConfigureAwait(false);
        }
        catch (ObjectDisposedException cause)
        {
            throw SocketNetwork.Lost(cause);
        }
    }

    public void Dispose() => _stream.Dispose();

    public static SslClientAuthenticationOptions OptionsFor(string host, ClientSecurity security)
    {
        var options = new SslClientAuthenticationOptions { TargetHost = host };
        options.CertificateChainPolicy = TransportSecurity.TrustOnly(security.Authorities);
        if (security.Certificate is { } certificate)
        {
            var others = new X509Certificate2Collection();
            others.ImportFromPemFile(certificate);
            options.ClientCertificateContext = SslStreamCertificateContext.Create(
                X509Certificate2.CreateFromPemFile(certificate, security.CertificateKey), others, offline: true);
        }

        return options;
    }

    /// <summary>Adapts a broker socket to the stream that <see cref="SslStream"/> needs.</summary>
    private sealed class SocketStream(IBrokerSocket socket) : Stream
    {
        public override bool CanRead => true;

        public override bool CanSeek => false;

        public override bool CanWrite => true;

        public override long Length => throw new NotSupportedException();

        public override long Position
        {
            get => throw new NotSupportedException();
            set => throw new NotSupportedException();
        }

        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            socket.ReceiveAsync(buffer);

        public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
            await socket.SendAsync([buffer]).ConfigureAwait(false);

        public override Task FlushAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public override void Flush()
        {
        }

        public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

        public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

        public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

        public override void SetLength(long value) => throw new NotSupportedException();

        protected override void Dispose(bool disposing)
        {
            socket.Dispose();
            base.Dispose(disposing);
        }
    }
}
