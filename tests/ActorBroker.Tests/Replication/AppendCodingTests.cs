using ActorBroker.Kafka.Wire;
using ActorBroker.Raft;
using ActorBroker.Replication;
using ActorBroker.Tests.Controller;

namespace ActorBroker.Tests.Replication;

/// <summary><c>AppendCoding</c> is a fast path for Raft appends and their responses. It must match the generated message class behind
/// <c>RaftCoding.WriteAny</c> and <c>ReadAny</c>, which defines the format and which nodes of earlier versions use.</summary>
public sealed class AppendCodingTests
{
    private static readonly ReplicaId Leader = new(1, 11);
    private static readonly ReplicaId Follower = new(2, 12);
    private static readonly AppendRequest Request = new(Leader, Follower, 3, 50, 4, 58, 5, [], 40, 6, 77, 7, 8, IsLast: true);

    private static readonly RaftMessage[] Common =
    [
        Request,
        Request with { ControlsBefore = 9, IsLast = false },
        new AppendResponse(Follower, Leader, 3, AppendOutcome.Matched, 50, 58, 4, 77, 5, IsQuiesced: true),
        new AppendResponse(Follower, Leader, 3, AppendOutcome.OldEpoch, long.MaxValue, 0, -1, -1),
    ];

    [Fact]
    public void Appends_and_responses_have_the_bytes_of_the_generated_class()
    {
        Assert.All(Common, message =>
        {
            using var writer = new WireWriter();
            Assert.True(AppendCoding.TryWrite(writer, ControllerSamples.Id, message));
            Assert.Equal(Generated(message), writer.ToArray());

            var reader = new WireReader(Generated(message));
            Assert.True(AppendCoding.TryRead(ref reader, out var group, out var read));
            Assert.Equal((ControllerSamples.Id, message, 0), (group, read, reader.Remaining));
        });
    }

    [Fact]
    public void Other_messages_are_left_untouched()
    {
        RaftMessage[] others =
            [Request with { Controls = [51] }, .. ControllerSamples.RaftMessages().Where(each => each is not AppendResponse)];

        Assert.All(others, message =>
        {
            using var writer = new WireWriter();
            var reader = new WireReader(Generated(message));

            Assert.False(AppendCoding.TryWrite(writer, ControllerSamples.Id, message));
            Assert.False(AppendCoding.TryRead(ref reader, out _, out _));
            Assert.Equal((0, 0, WireError.None), (writer.Length, reader.Position, reader.Error));
        });
    }

    [Fact]
    public void A_changed_byte_is_declined_or_read_as_the_generated_class_reads_it()
    {
        foreach (var whole in Common.Select(Generated))
        {
            for (var at = 0; at < whole.Length; at++)
            {
                var cut = new WireReader(whole.AsMemory(0, at));
                Assert.False(AppendCoding.TryRead(ref cut, out _, out _));
                foreach (var value in new byte[] { 0, 1, 2, 4, 6, 7, 0x80, 0xFF })
                {
                    AssertSameIfRead([.. whole[..at], value, .. whole[(at + 1)..]]);
                }
            }
        }
    }

    private static void AssertSameIfRead(byte[] bytes)
    {
        var direct = new WireReader(bytes);
        var generated = new WireReader(bytes);
        if (AppendCoding.TryRead(ref direct, out var group, out var message))
        {
            Assert.Equal(RaftCoding.ReadAny(ref generated), (group, message));
        }

        Assert.Equal(generated.Position, direct.Position);
    }

    private static byte[] Generated(RaftMessage message)
    {
        using var writer = new WireWriter();
        RaftCoding.WriteAny(writer, ControllerSamples.Id, message);
        return writer.ToArray();
    }
}
