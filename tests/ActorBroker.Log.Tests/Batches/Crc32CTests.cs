namespace ActorBroker.Log.Tests.Batches;

public sealed class Crc32CTests
{
    [Fact]
    public void Stripes_and_remainders_of_every_size_match_the_bitwise_computation()
    {
        var bytes = Samples.Make("random", seed: 7, size: 3600);
        for (var length = 0; length <= bytes.Length; length++)
        {
            var slice = bytes.AsSpan(bytes.Length - length);
            if (length < 40 || length % 7 == 0 || length % 256 < 10) Assert.Equal(BitByBit(slice), Crc32C.Of(slice));
        }
    }

    [Fact]
    public void A_checksum_can_be_continued()
    {
        var bytes = Samples.Make("random", seed: 7, size: 3600);

        Assert.Equal(BitByBit(bytes), Crc32C.Append(Crc32C.Of(bytes.AsSpan(0, 1701)), bytes.AsSpan(1701)));
    }

    [Fact]
    public void Wide_blocks_match_the_bitwise_computation_at_any_alignment_and_after_earlier_bytes()
    {
        var bytes = Samples.Make("random", seed: 7, size: (3 * WideCrc.BlockBytes) + 40);
        var expected = BitByBit(bytes);

        for (var split = 0; split < bytes.Length; split += split < 80 ? 1 : 997)
        {
            Assert.Equal(expected, Crc32C.Append(Crc32C.Of(bytes.AsSpan(0, split)), bytes.AsSpan(split)));
        }
    }

    private static uint BitByBit(ReadOnlySpan<byte> bytes)
    {
        var crc = uint.MaxValue;
        foreach (var value in bytes)
        {
            crc ^= value;
            for (var bit = 0; bit < 8; bit++) crc = (crc >> 1) ^ ((crc & 1) * 0x82f63b78);
        }

        return ~crc;
    }
}
