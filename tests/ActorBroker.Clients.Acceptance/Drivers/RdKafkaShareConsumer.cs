using System.Runtime.InteropServices;
using System.Text;

namespace ActorBroker.Clients.Acceptance.Drivers;

/// <summary>librdkafka's share consumer, through its C functions: Confluent.Kafka does not wrap it.</summary>
internal sealed class RdKafkaShareConsumer : IDisposable
{
    public const int Accept = 1;
    public const int Release = 2;
    public const int Reject = 3;

    private const string Library = "librdkafka";

    private readonly nint _handle;

    /// <summary>Loads the same build as <see cref="RdKafkaLibrary"/>.</summary>
    static RdKafkaShareConsumer() => NativeLibrary.SetDllImportResolver(typeof(RdKafkaShareConsumer).Assembly, (name, assembly, path) =>
        name == Library && NativeLibrary.TryLoad("centos8-librdkafka", assembly, path, out var library) ? library : 0);

    public RdKafkaShareConsumer(string topic, params (string Name, string Value)[] settings)
    {
        var (conf, error) = (rd_kafka_conf_new(), new byte[512]);
        foreach (var (name, value) in settings)
        {
            Assert.True(rd_kafka_conf_set(conf, Text(name), Text(value), error, error.Length) == 0, Encoding.UTF8.GetString(error));
        }

        _handle = rd_kafka_share_consumer_new(conf, error, error.Length);
        Assert.True(_handle != 0, Encoding.UTF8.GetString(error));
        var topics = rd_kafka_topic_partition_list_new(1);
        rd_kafka_topic_partition_list_add(topics, Text(topic), -1);
        Assert.Equal(0, rd_kafka_share_subscribe(_handle, topics));
        rd_kafka_topic_partition_list_destroy(topics);
    }

    /// <summary>Polls once, and commits the acknowledgements.</summary>
    /// <param name="handle">Gets each value and its delivery count, and returns the acknowledge type; null in implicit mode.</param>
    public void Poll(Func<string, int, int?> handle)
    {
        Check(rd_kafka_share_poll(_handle, 100, out var messages));
        if (messages == 0)
        {
            return;
        }

        for (nint i = 0; i < rd_kafka_messages_count(messages); i++)
        {
            // rd_kafka_message_t begins with err, rkt, partition, payload and len, each padded to a pointer's size.
            var message = rd_kafka_messages_get(messages, i);
            Assert.Equal(0, Marshal.ReadInt32(message));
            var value = Marshal.PtrToStringUTF8(Marshal.ReadIntPtr(message, 3 * nint.Size), Marshal.ReadInt32(message, 4 * nint.Size));
            if (handle(value, rd_kafka_message_delivery_count(message)) is { } type)
            {
                Assert.Equal(0, rd_kafka_share_acknowledge_type(_handle, message, type));
            }
        }

        Check(rd_kafka_share_commit_sync(_handle, 30_000, out var results));
        rd_kafka_messages_destroy(messages);
        if (results != 0)
        {
            rd_kafka_topic_partition_list_destroy(results);
        }
    }

    public void Dispose()
    {
        Check(rd_kafka_share_consumer_close(_handle));
        Check(rd_kafka_share_destroy(_handle));
    }

    private static byte[] Text(string text) => Encoding.UTF8.GetBytes(text + '\0');

    private static void Check(nint error) => Assert.Null(error == 0 ? null : Marshal.PtrToStringUTF8(rd_kafka_error_string(error)));

    [DllImport(Library)]
    private static extern nint rd_kafka_conf_new();

    [DllImport(Library)]
    private static extern int rd_kafka_conf_set(nint conf, byte[] name, byte[] value, [Out] byte[] error, nint size);

    [DllImport(Library)]
    private static extern nint rd_kafka_topic_partition_list_new(int size);

    [DllImport(Library)]
    private static extern nint rd_kafka_topic_partition_list_add(nint list, byte[] topic, int partition);

    [DllImport(Library)]
    private static extern void rd_kafka_topic_partition_list_destroy(nint list);

    [DllImport(Library)]
    private static extern nint rd_kafka_share_consumer_new(nint conf, [Out] byte[] error, nint size);

    [DllImport(Library)]
    private static extern int rd_kafka_share_subscribe(nint consumer, nint topics);

    [DllImport(Library)]
    private static extern nint rd_kafka_share_poll(nint consumer, int timeoutMs, out nint messages);

    [DllImport(Library)]
    private static extern int rd_kafka_share_acknowledge_type(nint consumer, nint message, int type);

    [DllImport(Library)]
    private static extern nint rd_kafka_share_commit_sync(nint consumer, int timeoutMs, out nint results);

    [DllImport(Library)]
    private static extern nint rd_kafka_share_consumer_close(nint consumer);

    [DllImport(Library)]
    private static extern nint rd_kafka_share_destroy(nint consumer);

    [DllImport(Library)]
    private static extern nint rd_kafka_messages_count(nint messages);

    [DllImport(Library)]
    private static extern nint rd_kafka_messages_get(nint messages, nint index);

    [DllImport(Library)]
    private static extern void rd_kafka_messages_destroy(nint messages);

    [DllImport(Library)]
    private static extern short rd_kafka_message_delivery_count(nint message);

    [DllImport(Library)]
    private static extern nint rd_kafka_error_string(nint error);
}
