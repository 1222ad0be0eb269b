using System.Buffers.Binary;
using ActorBroker.Client.Wire;
using ActorBroker.Replication;

namespace ActorBroker.Simulation.Network;

/// <summary>The network as programs on one host see it.</summary>
internal sealed class HostNetwork(VirtualNetwork network, Host self) : IBrokerNetwork, IPeerNetwork
{
    Task<IBrokerSocket> IBrokerNetwork.ConnectAsync(BrokerAddress address, CancellationToken cancellationToken) =>
        network.ConnectAsync(self, address.Host, cancellationToken);

    async Task<IPeerConnection> IPeerNetwork.ConnectAsync(PeerEndpoint place, CancellationToken end) =>
        new PeerConnection(await network.ConnectAsync(self, place.Host, end).ConfigureAwait(false));

    private sealed class PeerConnection(IBrokerSocket socket) : IPeerConnection
    {
        public long BytesTaken { get; private set; }

        public async Task SendAsync(IReadOnlyList<ReadOnlyMemory<byte>> frame)
        {
            await socket.SendAsync(frame).ConfigureAwait(false);
            BytesTaken += frame.Sum(segment => segment.Length);
        }

        public async Task<byte[]> ReceiveAsync()
        {
            var length = BinaryPrimitives.ReadInt32BigEndian(await ReadAsync(sizeof(int)).ConfigureAwait(false));
            return await ReadAsync(length).ConfigureAwait(false);
        }

        public void Dispose() => socket.Dispose();

        private async Task<byte[]> ReadAsync(int length)
        {
            var bytes = new byte[length];
            for (var at = 0; at < length;)
            {
                var count = await socket.ReceiveAsync(bytes.AsMemory(at)).ConfigureAwait(false);
                at += count > 0 ? count : throw new IOException("the connection was closed");
            }

            return bytes;
        }
    }
}
