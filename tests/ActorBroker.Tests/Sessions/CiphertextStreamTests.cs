using ActorBroker.Sessions.Transport;

namespace ActorBroker.Tests.Sessions;

public sealed class CiphertextStreamTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    [InlineData(7)]
    [InlineData(1_000_000)]
    public async Task No_read_passes_the_end_of_a_record_however_the_bytes_arrive(int bytesPerArrival)
    {
        int[] lengths = [1, 0, 256, 0, 0, 16_400, 255];
        var records = Array.ConvertAll(lengths, byte[] (length) => [23, 3, 3, (byte)(length >> 8), (byte)length, .. new byte[length]]);
        await using var stream = new CiphertextStream(new Arrivals([.. records.SelectMany(record => record)], bytesPerArrival));
        stream.InlineReadsLeft = int.MaxValue;
        var buffer = new byte[32_000];

        foreach (var record in records)
        {
            Assert.Equal(record, buffer[..await stream.ReadAtLeastAsync(buffer, record.Length)]);
        }
    }

    private sealed class Arrivals(byte[] bytes, int bytesPerArrival) : IClientConnection
    {
        private readonly MemoryStream _rest = new(bytes);

        public string Client => "";

        public string Address => "";

        public long BytesTaken => 0;

        public string? Loss => null;

        public ValueTask WaitAsync() => default;

        public int Receive(Span<byte> buffer) =>
            _rest.Read(buffer[..Math.Min(buffer.Length, bytesPerArrival)]) is > 0 and var count ? count : ReceiveOutcome.End;

        public ValueTask<bool> SendAsync(IReadOnlyList<ReadOnlyMemory<byte>> segments) => new(true);

        public void Dispose() => _rest.Dispose();
    }
}
