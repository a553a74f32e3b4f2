// Keeps full garbage collections in the background on .NET 10. Remove it with .NET 11 (dotnet/runtime#119383).
//
// The runtime's background thread ends after 20 idle seconds, and the next full collection starts a new one. If that
// thread has not announced itself by the time it is started, the collection stops the whole process instead. With two
// million tasks on a busy machine, that takes long enough for engines to leave and for managers to call an election.
//
// The linker's --wrap sends the runtime's call here. A runtime without these symbols fails to link.
//
// To check it, pin skepd to one CPU and create 400,000 tasks. With symbols, WKS::gc_heap::full_gc_counts counts blocking
// collections. Without this file, they showed in two of six starts.
#include <stdbool.h>
#include <unistd.h>

enum { PollMicroseconds = 100, MaxPolls = 10000 };

// WKS::gc_heap::bgc_thread
extern void *background_thread __asm__("_ZN3WKS7gc_heap10bgc_threadE");

// GCToEEInterface::CreateThread
typedef bool create_thread(void (*start)(void *), void *argument, bool is_background_gc, const char *name);
create_thread runtime_create_thread __asm__("__real__ZN15GCToEEInterface12CreateThreadEPFvPvES0_bPKc");
create_thread create_thread_and_wait __asm__("__wrap__ZN15GCToEEInterface12CreateThreadEPFvPvES0_bPKc");

bool create_thread_and_wait(void (*start)(void *), void *argument, bool is_background_gc, const char *name)
{
    if (!runtime_create_thread(start, argument, is_background_gc, name))
        return false;
    for (int poll = 0; is_background_gc && poll < MaxPolls; poll++)
    {
        if (__atomic_load_n(&background_thread, __ATOMIC_ACQUIRE))
            break;
        usleep(PollMicroseconds);
    }
    return true;
}
