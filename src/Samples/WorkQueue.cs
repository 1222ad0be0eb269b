using ActorBroker.Client;
using ActorBroker.Messages.Delivery;
using Akka.Actor;

namespace ActorBroker.Samples;

/// <summary>
/// Eight workers share one partition. Jobs of one customer stay in order, failures back off, and invalid jobs are dead-lettered.
/// </summary>
internal static class WorkQueue
{
    public static async Task RunAsync(ActorSystem system, BrokerClient client, CancellationToken end)
    {
        await client.Admin.EnsureTopicAsync(new NewTopic("invoices", 1), end);
        var settings = new Dictionary<string, string> { [ShareSettingNames.Ordering] = "key" };
        await client.Admin.AlterGroupConfigsAsync("printers", settings, ct: end);

        var options = new ShareConsumerOptions<string, int> { GroupId = "printers", Topics = ["invoices"] };
        system.ActorOf(ShareConsumerActor.Props(client, options, Props.Create(() => new PrinterActor()), workers: 8), "printers");

        Console.WriteLine("Start this twice to add workers. Try: actorbroker dead-letters list printers. Ctrl-C ends it.");
        await using var producer = client.CreateProducer<string, int>();
        using var ticker = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
        for (var invoice = 1; await ticker.WaitForNextTickAsync(end); invoice++)
        {
            await producer.SendAsync(new ProducerRecord<string, int>("invoices", $"customer-{invoice % 12}", invoice), end);
        }
    }
}

internal sealed class PrinterActor : ReceiveActor
{
    public PrinterActor() => ReceiveAsync<ShareRecord<string, int>>(async job =>
    {
        await Task.Delay(TimeSpan.FromMilliseconds(500), TimeProvider.System);
        if (job.Value % 25 == 0)
        {
            Console.WriteLine($"invoice {job.Value} is invalid");
            job.Reject();
        }
        else if (job.Value % 7 == 0 && job.DeliveryCount == 1)
        {
            Console.WriteLine($"invoice {job.Value} jammed, so {job.Key} waits");
            job.Release();
        }
        else
        {
            Console.WriteLine($"invoice {job.Value} of {job.Key} is printed, on delivery {job.DeliveryCount}");
            job.Accept();
        }
    });
}
