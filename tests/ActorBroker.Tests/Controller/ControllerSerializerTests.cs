using System.Runtime.Serialization;
using System.Text;
using System.Text.RegularExpressions;
using ActorBroker.Cluster;
using ActorBroker.Controller;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Raft;
using ActorBroker.Replication;

namespace ActorBroker.Tests.Controller;

public sealed class ControllerSerializerTests
{
    private static readonly string[] Tokens =
        ["null", "[]", "{}", "-1", "99999999999999999999", "\"\"", "1.5", "true", "[null]", "[[],[]]", "NaN", "1e999", "-1e999"];
    private readonly ControllerSerializer _serializer = new(null!) { IsForLinks = true };

    [Fact]
    public void Every_message_round_trips()
    {
        foreach (var sample in ControllerSamples.All())
        {
            var bytes = _serializer.ToBinary(sample);
            var read = _serializer.FromBinary(bytes, _serializer.Manifest(sample));

            Assert.Equal(sample.GetType(), read.GetType());
            Assert.Equal(Convert.ToHexString(bytes), Convert.ToHexString(_serializer.ToBinary(read)));
            Assert.True(sample is IHasBytes || Describe(sample) == Describe(read), $"{Describe(sample)}\n{Describe(read)}");
        }
    }

    [Fact]
    public void Every_kind_of_message_has_a_sample()
    {
        var samples = ControllerSamples.All();
        object[] inside =
        [
            .. samples.OfType<RaftEnvelope>().Select(envelope => envelope.Message),
            .. samples.OfType<ForwardedCommand>().Select(forwarded => forwarded.Command),
            .. samples.OfType<CommandResponded>().Select(response => response.Reply),
        ];
        var seen = samples.Concat(inside).Select(sample => sample.GetType()).ToHashSet();
        var all = typeof(IPeerMessage).Assembly.GetTypes().Concat(typeof(RaftMessage).Assembly.GetTypes()).Where(type => !type.IsAbstract
            && (type.IsAssignableTo(typeof(IPeerMessage)) || type.IsAssignableTo(typeof(IControllerCommand))
                || type.IsAssignableTo(typeof(RaftMessage))));

        Assert.Empty(all.Where(type => !seen.Contains(type)).Select(type => type.Name));
    }

    /// <summary>These messages are accepted only over the brokers' own peer links, because anyone who reaches the Akka port could forge
    /// them.</summary>
    [Theory]
    [InlineData("raft")]
    [InlineData("command")]
    [InlineData("leave")]
    [InlineData("snapshot")]
    public void Peer_link_messages_are_rejected_from_other_sources(string manifest)
    {
        var sample = ControllerSamples.All().First(sample => _serializer.Manifest(sample) == manifest);

        var refused = Assert.Throws<SerializationException>(
            () => new ControllerSerializer(null!).FromBinary(_serializer.ToBinary(sample), manifest));

        Assert.Contains("was refused", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Records_are_serialized_unchanged()
    {
        var records = Enumerable.Range(0, 100_000).Select(number => (byte)(number * 7)).ToArray();
        var sent = new RaftEnvelope(ControllerSamples.Id, ControllerSamples.Append) { Bytes = records };

        var bytes = _serializer.ToBinary(sent);
        var read = (RaftEnvelope)_serializer.FromBinary(bytes, "raft");

        Assert.Equal(records, read.Bytes);
        Assert.InRange(bytes.Length, records.Length, records.Length + 1000);
    }

    [Fact]
    public void A_topic_of_ten_thousand_partitions_travels_in_one_message()
    {
        var partitions = Enumerable.Range(0, 10_000)
            .Select(number => new PartitionImage(number, [new NodeId(number % 5)], new NodeId(number % 5), new LeaderEpoch(3)));
        var sent = new CommandResponded(
            1, 2,
            new TopicReady(
                ControllerSamples.Request,
                new TopicImage(ControllerSamples.Id, "orders", false, [.. partitions], ControllerSamples.Configs)));
        var bytes = _serializer.ToBinary(sent);
        var read = (CommandResponded)_serializer.FromBinary(bytes, "answered");

        var topic = ((TopicReady)read.Reply).Topic;
        Assert.Equal(10_000, topic.Partitions.Length);
        Assert.Equal(
            (9_999, 4, 4, 3),
            (topic.Partitions[^1].Number, topic.Partitions[^1].Replicas.Single().Value, topic.Partitions[^1].Leader.Value,
                topic.Partitions[^1].Epoch.Value));
        Assert.InRange(bytes.Length, 100_000, 2_000_000);
    }

    [Fact]
    public void Twenty_thousand_corrupt_messages_are_either_parsed_or_rejected()
    {
        var random = new Random(4711);
        var samples = ControllerSamples.All()
            .Select(sample => (Manifest: _serializer.Manifest(sample), Bytes: _serializer.ToBinary(sample))).ToArray();
        var refused = 0;
        for (var run = 0; run < 20_000; run++)
        {
            var (manifest, bytes) = samples[random.Next(samples.Length)];
            manifest = random.Next(10) == 0 ? samples[random.Next(samples.Length)].Manifest : manifest;
            var damaged = Damage(bytes, random);
            try
            {
                _serializer.FromBinary(damaged, manifest);
            }
            catch (SerializationException)
            {
                refused++;
            }
            catch (Exception wrong)
            {
                Assert.Fail($"run {run}, [{manifest}] {Encoding.UTF8.GetString(damaged)}: {wrong}");
            }
        }

        Assert.InRange(refused, 5_000, 19_999);
    }

    /// <summary>Random damage seldom hits exactly one value, so this tries each token in the place of each number.</summary>
    [Fact]
    public void Message_with_a_replaced_number_is_rejected_or_can_be_sent_on()
    {
        var messages =
            from sample in ControllerSamples.All()
            where sample is not RaftEnvelope
            let bytes = _serializer.ToBinary(sample)
            let json = Encoding.UTF8.GetString(bytes, 4, BitConverter.ToInt32(bytes))
            from number in Regex.Matches(json, @"(?<=[:,\[])-?[\d.]+(?=[,}\]])")
            from token in Tokens
            select (Manifest: _serializer.Manifest(sample), Json: json.Remove(number.Index, number.Length).Insert(number.Index, token));

        Assert.NotEmpty(messages);
        Assert.All(messages, each =>
        {
            var failure = Xunit.Record.Exception(() => _serializer.ToBinary(_serializer.FromBinary(Frame(each.Json), each.Manifest)));
            Assert.True(failure is null or SerializationException, failure?.Message);
        });
    }

    /// <summary>A parsed message is usable: no required member is null.</summary>
    [Theory]
    [InlineData("raft", """{"ClusterId":"00000000-0000-0000-0000-000000000000","Message":null}""")]
    [InlineData("raft", """{"ClusterId":"00000000-0000-0000-0000-000000000000"}""")]
    [InlineData("command", """{"Call":1,"Command":null}""")]
    [InlineData("command", """{"Call":1,"Command":["MovePartitions",{"Id":{"Call":1,"Part":0},"Targets":null}]}""")]
    [InlineData("command", """{"Call":1,"Command":["MovePartitions",{"Id":{"Call":1,"Part":0}}]}""")]
    [InlineData(
        "command", """{"Call":1,"Command":["MovePartitions",{"Id":{"Call":1,"Part":0},"Targets":[{"Partition":{},"Replicas":[]}]}]}""")]
    [InlineData(
        "command",
        """{"Call":1,"Command":["MovePartitions",{"Id":{"Call":1,"Part":0},"Targets":[{"Partition":{"Topic":null,"Partition":"""
            + """0},"Replicas":[]}]}]}""")]
    [InlineData(
        "raft",
        """{"ClusterId":"00000000-0000-0000-0000-000000000000","Message":["InstallRequest",{"StartOffset":1,"Epochs":[],"Membership":"""
            + """{"Offset":5,"Epoch":2,"Membership":[[[3,0]],[[3,0]]]},"SentAt":7,"From":[1,0],"To":[2,0],"Epoch":3}]}""")]
    [InlineData("command", """{"Call":1,"Command":["CreateTopic",{"Id":{"Call":1,"Part":0},"Name":null}]}""")]
    [InlineData("command", """{"Call":1,"Command":["BrokerNode",{}]}""")]
    [InlineData("leaders", """{"Leaders":{"Node":1,"Topics":null}}""")]
    [InlineData(
        "leaders",
        """{"Leaders":{"Node":1,"Topics":[{"TopicId":"00000000-0000-0000-0000-000000000000","Partitions":null,"Epochs":null}]}}""")]
    [InlineData("register", """{"Node":1}""")]
    [InlineData("move-ready", """{"Move":null}""")]
    [InlineData("raft", "null")]
    [InlineData("System.String", "{}")]
    public void Missing_required_field_is_rejected(string manifest, string json) =>
        Assert.Throws<SerializationException>(() => _serializer.FromBinary(Frame(json), manifest));

    private static byte[] Frame(string json) =>
        [.. BitConverter.GetBytes(Encoding.UTF8.GetByteCount(json)), .. Encoding.UTF8.GetBytes(json)];

    private static byte[] Damage(byte[] bytes, Random random)
    {
        List<byte> damaged = [.. bytes];
        for (var times = random.Next(1, 4); times > 0; times--)
        {
            var at = random.Next(damaged.Count);
            switch (random.Next(6))
            {
                case 0:
                    damaged[at] ^= (byte)(1 << random.Next(8));
                    break;
                case 1:
                    damaged.RemoveRange(at, Math.Min(random.Next(1, 9), damaged.Count - at));
                    break;
                case 2:
                    damaged.InsertRange(at, damaged.GetRange(at, Math.Min(random.Next(1, 40), damaged.Count - at)));
                    break;
                default:
                    Replace(damaged, random);
                    break;
            }

            if (damaged.Count == 0)
            {
                break;
            }
        }

        if (damaged.Count >= 4 && random.Next(4) > 0)
        {
            var length = BitConverter.GetBytes(Math.Max(0, BitConverter.ToInt32(bytes) + damaged.Count - bytes.Length));
            damaged.RemoveRange(0, length.Length);
            damaged.InsertRange(0, length);
        }

        return [.. damaged];
    }

    /// <summary>Replaces a JSON value with a different one.</summary>
    private static void Replace(List<byte> bytes, Random random)
    {
        var starts = Enumerable.Range(4, Math.Max(0, bytes.Count - 4)).Where(at => bytes[at - 1] is (byte)':' or (byte)',' or (byte)'[')
            .ToArray();
        if (starts.Length == 0)
        {
            return;
        }

        var from = starts[random.Next(starts.Length)];
        var end = bytes.FindIndex(from, value => value is (byte)',' or (byte)'}' or (byte)']');
        if (end >= from)
        {
            bytes.RemoveRange(from, end - from);
            bytes.InsertRange(from, Encoding.UTF8.GetBytes(Tokens[random.Next(Tokens.Length)]));
        }
    }

    /// <summary>Text of a message, including the contents of its lists.</summary>
    private static string Describe(object message) => System.Text.Json.JsonSerializer.Serialize(message, message.GetType());
}
