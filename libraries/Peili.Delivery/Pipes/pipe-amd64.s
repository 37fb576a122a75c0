# The program of a pipe pod, for Linux on amd64. PipeProgram.cs holds its bytes, and PipeProgramTests compares them with this source.
# Without an argument it waits, which keeps the container running. With one it connects standard input and output to the socket
# containerd.sock in the working directory. The exit status is 0, or the errno of the system call that failed.
        .intel_syntax noprefix

        .set READ, 0
        .set WRITE, 1
        .set PAUSE, 34
        .set SOCKET, 41
        .set CONNECT, 42
        .set SHUTDOWN, 48
        .set FORK, 57
        .set EXIT, 60
        .set AF_UNIX, 1
        .set SOCK_STREAM, 1
        .set SHUT_WR, 1
        .set ADDRESS_SIZE, 18
        .set BUFFER_SIZE, 65536

        # ebx: the socket. r12d, r13d: the descriptors to read and to write. r14: the result. The buffer is on the stack.
        .globl _start
_start: cmp     qword ptr [rsp], 1              # argc
        jne     open
idle:   mov     eax, PAUSE
        syscall
        jmp     idle

open:   mov     edi, AF_UNIX
        mov     esi, SOCK_STREAM
        xor     edx, edx
        mov     eax, SOCKET
        syscall
        test    rax, rax
        js      done
        mov     ebx, eax
        mov     edi, ebx
        lea     rsi, [rip + address]
        mov     edx, ADDRESS_SIZE
        mov     eax, CONNECT
        syscall
        test    rax, rax
        js      done

        # One process for each direction, so that a blocked write never stops the other direction.
        sub     rsp, BUFFER_SIZE
        mov     eax, FORK
        syscall
        mov     r12d, ebx                       # the parent copies from the socket to standard output
        mov     r13d, 1
        test    rax, rax
        js      done
        jnz     read
        xor     r12d, r12d                      # the child copies from standard input to the socket
        mov     r13d, ebx

read:   mov     edi, r12d
        mov     rsi, rsp
        mov     edx, BUFFER_SIZE
        mov     eax, READ
        syscall
        test    rax, rax
        jle     done
        mov     rdx, rax
        mov     edi, r13d
write:  mov     eax, WRITE
        syscall
        test    rax, rax
        js      done
        add     rsi, rax
        sub     rdx, rax
        jnz     write
        jmp     read

done:   mov     r14, rax
        mov     edi, ebx
        mov     esi, SHUT_WR
        mov     eax, SHUTDOWN
        syscall
        mov     rdi, r14
        neg     rdi
        mov     eax, EXIT
        syscall

address:                                        # struct sockaddr_un
        .short  AF_UNIX
        .asciz  "containerd.sock"
