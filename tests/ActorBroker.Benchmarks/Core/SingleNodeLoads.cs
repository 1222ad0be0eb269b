using ActorBroker.Benchmarks.Native;
using ActorBroker.MultiNode.Support;

namespace ActorBroker.Benchmarks.Core;

/// <summary>One node with its defaults, with and without TLS. All loads but one use acks=1.</summary>
internal static class SingleNodeLoads
{
    private const string Size = "--duration 2 --scale 0.4";
    private const string Megabytes = "megabytesPerSecond", CpuPerGigabyte = "brokerCpuSecondsPerGigabyte";

    public static async Task MeasureAsync(ProcessSet set)
    {
        var (certificate, key, client) = ($"{set.Folder}/node.crt", $"{set.Folder}/node.key", $"{set.Folder}/client.properties");
        await Peer.RunAsync("openssl", "ecparam", "-genkey", "-noout", "-name", "prime256v1", "-out", key);
        await Peer.RunAsync(
            "openssl", "req", "-x509", "-key", key, "-subj", "/CN=bench", "-addext", "subjectAltName=IP:127.0.0.1", "-out", certificate);
        await File.WriteAllLinesAsync(client, ["security.protocol=SSL", $"ssl.ca.location={certificate}"], set.End);
        List<int> tlsPorts = [];
        var plain = await set.StartBuildsAsync(nodes: 1, () =>
        {
            tlsPorts.Add(FreePorts.Take());
            return TlsSettings(certificate, key, tlsPorts[^1]);
        });
        List<Server> tls = [.. plain.Zip(tlsPorts, (server, port) => server with { Port = port })];
        List<Server> withFloor = [.. plain, await set.StartFloorAsync(nodes: 1)];

        await set.Tool.SuiteAsync(plain, $"--loads requests,large-batches,fetch,many-clients,many-clients-acks-all --runs 2 {Size}");
        await set.Tool.SuiteAsync(tls, $"--loads large-batches,fetch --runs 1 {Size}", "-F", client);
        await RecordAsync(withFloor, "many-clients,many-clients-acks-all --runs 2", ProcessSet.Rate, ProcessSet.Cpu, "p999Ms");
        await RecordAsync(plain, "requests --runs 2", ProcessSet.Rate, ProcessSet.Cpu);
        await RecordAsync(plain, "small-records --runs 2", "recordsPerSecond");
        await RecordAsync(plain, "batches-16k,many-batches --runs 4", Megabytes, CpuPerGigabyte, ProcessSet.Memory);
        await RecordAsync(plain, "one-in-flight,end-to-end --runs 2", "p50Ms", "p99Ms");
        await RecordAsync(plain, "large-batches,fetch --runs 6", Megabytes, CpuPerGigabyte);
        var encrypted = await set.Tool.SuiteAsync(tls, $"--loads large-batches,fetch --runs 4 {Size}", "-F", client);
        set.Record(encrypted, ", TLS", Megabytes, CpuPerGigabyte);
        await RecordAsync(plain, "idle-connections --runs 2", "opensPerSecond");
        await MeasureReplayAsync(set, plain);
        foreach (var name in plain.Select(server => server.Name))
        {
            var added = set.Metrics[$"large-batches, TLS: {CpuPerGigabyte}", name] - set.Metrics[$"large-batches: {CpuPerGigabyte}", name];
            set.Metrics.Add("CPU s that TLS adds to a produced GB", name, added);
        }

        async Task RecordAsync(List<Server> servers, string loads, params string[] fields) =>
            set.Record(await set.Tool.SuiteAsync(servers, $"--loads {loads} {Size}"), "", fields);
    }

    private static async Task MeasureReplayAsync(ProcessSet set, List<Server> builds)
    {
        if (await Rdkafka.CompileAsync() is not { } client) return;
        var load = new Load("produce", Count: 1_200_000, Bytes: 1000, Partitions: 6, Acks: "1");
        foreach (var build in builds)
        {
            await build.Nodes!.CreateTopicAsync(1, "replay", load.Partitions, set.End);
            await client.ProduceAsync(load, build.Address, "replay");
            await Peer.RunAsync("sync");
            await client.ReplayAsync(load, build.Address, "replay");
        }

        foreach (var build in Server.ThereAndBack(builds).Concat(builds))
        {
            var node = build.Nodes![1];
            var before = node.Cpu;
            await client.ReplayAsync(load, build.Address, "replay");
            set.Metrics.Add("librdkafka replays 1.2 GB: CPU s", build.Name, (node.Cpu - before).TotalSeconds);
        }
    }

    private static string[] TlsSettings(string certificate, string key, int port) =>
    [
        $"broker.security.certificate=\"{certificate}\"", $"broker.security.certificate-key=\"{key}\"",
        $"broker.security.authorities=\"{certificate}\"", $"broker.kafka.listeners.tls.port={port}",
        "broker.kafka.listeners.tls.protocol=ssl", "broker.kafka.listeners.tls.advertised-host=\"127.0.0.1\"",
    ];
}
