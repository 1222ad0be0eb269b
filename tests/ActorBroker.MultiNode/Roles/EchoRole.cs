using System.Diagnostics;
using System.Text.Json;
using ActorBroker.MultiNode.Conducting;
using Akka.Actor;

namespace ActorBroker.MultiNode.Roles;

/// <summary>Runs a bare actor system with an echo actor, for the kit's own tests.</summary>
internal static class EchoRole
{
    /// <summary>Returns the system's address.</summary>
    public const string Address = "address";

    /// <summary>Returns the path of a folder that the process guards.</summary>
    public const string MakeFolder = "make-folder";

    /// <summary>Takes a <see cref="Question"/> and returns an <see cref="Answer"/>.</summary>
    public const string Ask = "ask";

    public static async Task<int> RunAsync(RoleAgent agent, string config, Func<Task> obey)
    {
        using var system = ActorSystem.Create("echo", config);
        system.ActorOf(Props.Create(() => new Echo()), "echo");
        agent.Register(Address, _ => Task.FromResult<object?>(((ExtendedActorSystem)system).Provider.DefaultAddress.ToString()));
        agent.Register(Ask, async args => await AskAsync(system, args.Deserialize<Question>()!));
        agent.Register(MakeFolder, _ => Task.FromResult<object?>(new GuardedFolder().Path));
        await obey();
        return 0;
    }

    private static async Task<Answer> AskAsync(ActorSystem system, Question question)
    {
        var began = Stopwatch.GetTimestamp();
        string? text;
        try
        {
            text = await system.ActorSelection(question.Address + "/user/echo").Ask<string>(question.Text, TimeSpan.FromMilliseconds(question.TimeoutMs));
        }
        catch (AskTimeoutException)
        {
            text = null;
        }

        return new Answer(text, Stopwatch.GetElapsedTime(began).TotalMilliseconds);
    }

    private sealed class Echo : UntypedActor
    {
        protected override void OnReceive(object message) => Sender.Tell(message, Self);
    }
}

/// <param name="Address">The address of the target actor system.</param>
internal sealed record Question(string Address, string Text, int TimeoutMs);

/// <param name="Text">Null on a timeout.</param>
internal sealed record Answer(string? Text, double TookMs);
