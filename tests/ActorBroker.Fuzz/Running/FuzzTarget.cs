namespace ActorBroker.Fuzz.Running;

/// <summary>A part of the broker that parses external input, and the checks that must hold for any input.</summary>
/// <remarks>Owner: the thread of a <see cref="FuzzRun"/>. Any exception from <see cref="Try"/> is a finding, so a target catches only the
/// documented errors.</remarks>
internal abstract class FuzzTarget : IDisposable
{
    /// <summary>The name on the command line. It is also mixed into the random seed of each input.</summary>
    public abstract string Name { get; }

    public abstract IReadOnlyList<FuzzSeed> Seeds { get; }

    /// <summary>The dictionary: tokens of the format that the mutator sometimes inserts.</summary>
    public virtual IReadOnlyList<byte[]> Words => [];

    /// <summary>This target's relative share of a run's inputs. Slow targets have a low weight.</summary>
    public virtual int Weight => 10;

    /// <summary>The maximum memory that a whole run may retain.</summary>
    public virtual long GrowthMax => 32L * 1024 * 1024;

    /// <summary>Fixes up a mutated input so that it passes early checks, such as a checksum, and reaches deeper code.</summary>
    public virtual byte[] Repair(FuzzSeed seed, byte[] input, Random random) => input;

    /// <summary>Passes an input to the code under test.</summary>
    /// <exception cref="FuzzFailure">The code violated a guarantee without throwing.</exception>
    public abstract void Try(FuzzSeed seed, byte[] input);

    /// <summary>Most bytes that <see cref="Try"/> may allocate on its thread; the default is the bound of request decoding.</summary>
    public virtual long AllocatedMax(FuzzSeed seed, int inputBytes) => (100L * inputBytes) + (64 * 1024);

    /// <summary>Checks the target's overall state, every few hundred inputs and at the end.</summary>
    public virtual void Inspect()
    {
    }

    public virtual void Dispose()
    {
    }
}
