using System.Runtime.InteropServices;
using ActorBroker.Samples.Bookshop;

// usage: dotnet run -c Release --project src/Samples/Bookshop [-- ORDERS]
var orders = 600;
if (args.Length > 1 || (args is [var given] && !(int.TryParse(given, out orders) && orders is >= 1 and <= 100_000)))
{
    Console.Error.WriteLine("usage: ActorBroker.Samples.Bookshop [ORDERS]    1 to 100,000; the default is 600");
    return 2;
}

using var end = new CancellationTokenSource();
using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, End);
using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, End);
try
{
    await using var shop = await Shop.OpenAsync([.. Enumerable.Range(19_000, Shop.PortCount)], Console.Out, end.Token);
    await shop.SellAsync(orders, pause: TimeSpan.FromMilliseconds(100), end.Token);
    await shop.AuditAsync(end.Token);
    Console.WriteLine($"Nothing is lost. Look around at {shop.ConsoleAddress}; Ctrl-C ends the shop and deletes its data.");
    await Task.Delay(Timeout.InfiniteTimeSpan, TimeProvider.System, end.Token);
}
catch (ShopException failure) when (!end.IsCancellationRequested)
{
    Console.Error.WriteLine(failure.Message);
    return 1;
}
catch (Exception) when (end.IsCancellationRequested)
{
    Console.WriteLine("stopped");
}

return 0;

void End(PosixSignalContext signal)
{
    signal.Cancel = true;
    end.Cancel();
}
