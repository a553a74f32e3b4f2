namespace Skep.Dashboard;

/// <summary>Opens shells in the containers of tasks, for servers that reach the nodes.</summary>
public interface IShells
{
    /// <param name="task">The id of a task that runs.</param>
    Task<IShell> OpenAsync(string task, int columns, int rows, CancellationToken cancellation);
}

/// <summary>A shell with a terminal. It ends when it is disposed.</summary>
public interface IShell : IAsyncDisposable
{
    /// <summary>What is typed, and what is printed.</summary>
    Stream Terminal { get; }

    Task ResizeAsync(int columns, int rows, CancellationToken cancellation);
}
