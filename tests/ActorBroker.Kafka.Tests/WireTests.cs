using ActorBroker.Kafka.Frames;
using ActorBroker.Kafka.Wire;

namespace ActorBroker.Kafka.Tests;

public sealed class WireTests
{
    [Fact]
    public void Large_blocks_are_spliced_in_by_reference_and_keep_their_place()
    {
        using var writer = new WireWriter();
        var block = new byte[5000];
        new Random(1).NextBytes(block);

        writer.WriteInt32(0);
        writer.WriteString("before", isFlexible: false);
        writer.WriteBytes(block, isFlexible: true);
        writer.WriteInt64(42);
        writer.PatchFirstInt32(writer.Length - 4);

        Assert.Contains(
            writer.Segments, segment =>
                System.Runtime.InteropServices.MemoryMarshal.TryGetArray(segment, out var array) && ReferenceEquals(array.Array, block));
        var reader = new WireReader(writer.ToArray());
        Assert.Equal(writer.Length - 4, reader.ReadInt32());
        Assert.Equal("before", reader.ReadString(isFlexible: false));
        Assert.Equal(block, reader.ReadBytes(isFlexible: true).ToArray());
        Assert.Equal(42, reader.ReadInt64());
        Assert.Equal((WireError.None, 0), (reader.Error, reader.Remaining));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(10)]
    [InlineData(1000)]
    [InlineData(5000)]
    public void AddTo_appends_all_bytes_whether_in_one_chunk_several_or_spliced(int length)
    {
        using var writer = new WireWriter();
        var block = new byte[length];
        new Random(1).NextBytes(block);
        List<ReadOnlyMemory<byte>> segments = [new byte[] { 9 }];

        writer.WriteInt32(0);
        writer.WriteRaw(block);
        writer.WriteInt8(8);
        writer.PatchFirstInt32(7);
        writer.AddTo(segments);

        Assert.Equal([9, 0, 0, 0, 7, .. block, 8], segments.SelectMany(segment => segment.ToArray()));
    }

    [Theory]
    [InlineData("shop", "shop", true)]
    [InlineData("shop", "shop2", false)]
    [InlineData("shop", "Shop", false)]
    [InlineData("shöp", "shöp", false)]
    [InlineData(null, "shop", false)]
    public void Likely_string_is_reused_only_if_the_bytes_match(string? sent, string likely, bool isReused)
    {
        using var writer = new WireWriter();
        writer.WriteNullableString(sent, isFlexible: false);

        var read = new WireReader(writer.ToArray()).ReadNullableString(isFlexible: false, likely);

        Assert.Equal((sent, isReused), (read, ReferenceEquals(read, likely)));
    }

    [Fact]
    public void A_writer_can_be_used_again()
    {
        using var writer = new WireWriter();
        for (var i = 0; i < 1000; i++)
        {
            writer.WriteString(new string('x', i), isFlexible: true);
        }

        writer.Reset();
        writer.WriteInt16(7);

        Assert.Equal([0, 7], writer.ToArray());
    }

    [Fact]
    public void A_string_too_long_for_its_version_is_refused()
    {
        using var writer = new WireWriter();
        var text = new string('x', short.MaxValue + 1);

        Assert.Throws<ArgumentException>(() => writer.WriteString(text, isFlexible: false));
        writer.WriteString(text, isFlexible: true);
        Assert.Equal(text, new WireReader(writer.ToArray()).ReadString(isFlexible: true));
    }

    /// <summary>Reading the overlong string lets the broker parse the request and respond with a useful error.</summary>
    [Fact]
    public void String_whose_16_bit_length_overflowed_is_read()
    {
        using var writer = new WireWriter();
        writer.WriteUInt16(40_000);
        writer.WriteRaw(new byte[40_000]);
        writer.WriteInt16(7);

        var reader = new WireReader(writer.ToArray());
        Assert.Equal(40_000, reader.ReadString(isFlexible: false).Length);
        Assert.Equal((7, 40_000), (reader.ReadInt16(), reader.LongestString));
    }

    /// <summary>A name that was accepted must still fit when it is stored.</summary>
    [Fact]
    public void Invalid_utf8_does_not_grow_when_encoded_again()
    {
        using var writer = new WireWriter();
        writer.WriteInt16(short.MaxValue);
        writer.WriteRaw(Enumerable.Repeat((byte)0xff, short.MaxValue).ToArray());

        writer.WriteString(new WireReader(writer.ToArray()).ReadString(isFlexible: false), isFlexible: false);
        Assert.Equal(2 * (sizeof(short) + short.MaxValue), writer.Length);
    }

    [Theory]
    [InlineData("ffffffff7f", WireError.VarIntTooLong)]
    [InlineData("ffffffffff01", WireError.VarIntTooLong)]
    [InlineData("80", WireError.EndOfFrame)]
    internal void Overlong_or_truncated_varint_is_an_error(string hex, WireError expected)
    {
        var reader = new WireReader(Convert.FromHexString(hex));
        reader.ReadUnsignedVarInt();
        Assert.Equal(expected, reader.Error);
    }

    [Theory]
    [InlineData("0201000100", WireError.TagsOutOfOrder)]    // tag 1, then tag 1 again
    [InlineData("010005", WireError.EndOfFrame)]            // a field longer than the rest
    [InlineData("ff01", WireError.CountExceedsFrame)]
    internal void Bad_tagged_fields_are_an_error(string hex, WireError expected)
    {
        var reader = new WireReader(Convert.FromHexString(hex));
        reader.SkipTags();
        Assert.Equal(expected, reader.Error);
    }

    [Fact]
    public void After_an_error_nothing_more_is_read()
    {
        var reader = new WireReader(new byte[] { 0, 1, 2 });
        Assert.Equal(0, reader.ReadInt64());
        Assert.Equal(0, reader.ReadInt16());
        Assert.Equal("", reader.ReadString(isFlexible: false));
        Assert.Equal(WireError.EndOfFrame, reader.Error);
    }

    [Theory]
    [InlineData("000000", FrameOutcome.Incomplete)]
    [InlineData("0000000201", FrameOutcome.Incomplete)]
    [InlineData("000000020102", FrameOutcome.Frame)]
    [InlineData("ffffffff", FrameOutcome.NegativeLength)]
    [InlineData("00000065", FrameOutcome.TooLarge)]
    internal void Frames_are_found_by_their_length(string hex, FrameOutcome expected) =>
        Assert.Equal(expected, FrameReader.Look(Convert.FromHexString(hex), 100, out _));

    [Fact]
    public void Advertised_versions_can_be_encoded_and_decoded()
    {
        foreach (var (key, (min, max)) in ApiVersions.Served)
        {
            var known = ApiVersions.Known(key);
            Assert.NotNull(known);
            Assert.True(min >= 0 && max <= known.Value.Max && max >= known.Value.Min, $"{key} {min}-{max}, known {known}");
        }
    }

    [Fact]
    public void Tagged_fields_can_follow_each_other_nest_and_hold_spliced_bytes()
    {
        byte[] large = [.. Enumerable.Range(0, 2000).Select(i => (byte)i)];
        using var writer = new WireWriter();

        writer.WriteTag(1, large, static (outer, large) =>
        {
            outer.WriteInt8(7);
            outer.WriteRaw(large);
            outer.WriteTag(2, (sbyte)8, static (inner, value) => inner.WriteInt8(value));
        });
        writer.WriteTag(3, (sbyte)9, static (inner, value) => inner.WriteInt8(value));

        Assert.Equal([1, 0xD4, 0x0F, 7, .. large, 2, 1, 8, 3, 1, 9], writer.ToArray());    // 2,004 bytes as a varint
    }

    [Fact]
    public void Minimum_versions_that_clients_use_for_feature_detection_are_low_enough()
    {
        Assert.Equal(0, ApiVersions.Served[ApiKey.Produce].Min);
        Assert.Equal(0, ApiVersions.Served[ApiKey.FindCoordinator].Min);
        Assert.Equal(0, ApiVersions.Served[ApiKey.InitProducerId].Min);
        Assert.True(ApiVersions.Served[ApiKey.ListOffsets].Min <= 1);
        Assert.True(ApiVersions.Served[ApiKey.OffsetCommit].Min <= 2);
        Assert.True(ApiVersions.Served[ApiKey.OffsetFetch].Min <= 1);
    }

    [Fact]
    public void ApiVersions_response_always_has_header_version_0()
    {
        for (short version = 0; version <= 4; version++)
        {
            Assert.Equal(0, ApiVersions.ResponseHeaderVersion(ApiKey.ApiVersions, version));
        }

        Assert.Equal(2, ApiVersions.RequestHeaderVersion(ApiKey.ApiVersions, 3));
        Assert.Equal(1, ApiVersions.ResponseHeaderVersion(ApiKey.Fetch, 12));
    }
}
