using ActorBroker.Clients.Acceptance.Programs;

namespace ActorBroker.Clients.Acceptance.Drivers;

/// <summary>All clients of the suite, by the names that appear in the test names.</summary>
internal static class ClientDrivers
{
    public static KcatDriver Kcat { get; } = new();

    public static KafkaPythonDriver KafkaPython { get; } = new();

    public static KafkaJsDriver KafkaJs { get; } = new();

    public static ScriptDriver ConfluentPython { get; } = new("confluent-kafka", ClientPrograms.ConfluentPython,
        () => Task.FromResult<string[]>([ClientPrograms.SystemPython, ClientPrograms.Script("cfk.py")]));

    /// <summary>Uses JVM options that shorten start-up.</summary>
    public static ScriptDriver KafkaJava { get; } = new("kafka-java", ClientPrograms.KafkaJava,
        () => Task.FromResult<string[]>(["java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", ClientPrograms.JavaPath, "Jkc"]));

    public static ConfluentNetDriver ConfluentNet { get; } = new();

    /// <summary>The native .NET client, which reads and writes the same records.</summary>
    public static NativeDriver Native { get; } = new();

    public static IReadOnlyList<ClientDriver> All { get; } = [Kcat, KafkaPython, KafkaJs, ConfluentPython, KafkaJava, ConfluentNet, Native];

    public static TheoryData<string> Names => [.. All.Select(driver => driver.Name)];

    /// <summary>The driver of that name; skips the test when its program is missing.</summary>
    public static async Task<ClientDriver> RequireAsync(string name)
    {
        var driver = All.Single(one => one.Name == name);
        await driver.Program.RequireAsync();
        return driver;
    }

    /// <summary>The drivers whose programs are installed, or all if clients are required.</summary>
    public static async Task<IReadOnlyList<ClientDriver>> PresentAsync()
    {
        var present = new List<ClientDriver>();
        foreach (var driver in All)
        {
            if (await driver.Program.IsPresentAsync()) present.Add(driver);
        }
        return present;
    }
}
