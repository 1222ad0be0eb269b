using System.Runtime.InteropServices;

namespace ActorBroker.Samples.Retries;

/// <summary>Confluent.Kafka's first choice of librdkafka needs a library that Debian and Ubuntu do not have. It would then take the machine's own, as kcat
/// installs it, which is too old for it.</summary>
public static class OwnRdKafka
{
    /// <summary>Once, before the first client is made.</summary>
    public static void Choose() => NativeLibrary.SetDllImportResolver(
        typeof(Confluent.Kafka.Library).Assembly,
        (name, assembly, path) => name == "librdkafka" && NativeLibrary.TryLoad("centos8-librdkafka", assembly, path, out var library) ? library : 0);
}
