using System.Globalization;
using System.Runtime.InteropServices;
using ActorBroker.Connect;
using Akka.Actor;
using Akka.Configuration;

// A worker that scans DATABASE_PREFIX databases. Start a node and this program, with the database's password in CONNECT_PASSWORD. Then:
//   actorbroker connect scan --group DATABASE_PREFIX --tables orders \
//     --from 'DATABASE_PREFIX:Data Source=…;User Id=me;Password={env:CONNECT_PASSWORD}'
// Its settings are in worker.hocon, or in the file that its first argument names.
var config = ConfigurationFactory.ParseString(
    await File.ReadAllTextAsync(args is [var path] ? path : Path.Combine(AppContext.BaseDirectory, "worker.hocon")));

// A driver may write numbers in the machine's language.
CultureInfo.DefaultThreadCurrentCulture = CultureInfo.InvariantCulture;

#if (IsOracle)
var driver = new ScanWorker.OracleDriver();
#elif (IsSqlServer)
var driver = new ScanWorker.SqlServerDriver();
#else
// The defaults are standard SQL. Set the driver's properties if your database quotes names, marks parameters or skips rows differently.
var driver = new ScanDriver(DRIVER_FACTORY);
#endif
var options = new ConnectOptions { Group = config.GetString("worker.group"), SecretsFolder = config.GetString("worker.secrets-folder") }
    .WithScanDriver("DATABASE_PREFIX", driver);

var stop = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, OnSignal);
using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, OnSignal);
var system = ActorSystem.Create("worker", config);
await using (ConnectWorker.Start(system, options))
{
    Console.WriteLine($"worker {options.Worker} runs the connectors of group {options.Group}");
    await stop.Task;
}

await system.Terminate();

// A worker that stops cleanly hands its connectors to the group's other workers at once.
void OnSignal(PosixSignalContext signal)
{
    signal.Cancel = true;
    stop.TrySetResult();
}
