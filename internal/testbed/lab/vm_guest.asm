; The test guest: a boot sector that needs no operating system. See vm.go for its disk's sectors.
;
; A hundred times a second it reads its counters from the disk, compares them with those in its
; memory, and writes the next ones. They differ only if another instance has written in between, or
; if this one was resumed from memory that is older than the disk.
bits 16
org 0x7c00

MINE     equ 0x8000 ; ticks, boots, clean shutdowns
BUFFER   equ 0x8200
COUNTERS equ 2      ; sectors, which the BIOS numbers from 1
CONFLICT equ 3
COMMAND  equ 4
READ     equ 2
WRITE    equ 3
PM1      equ 0x600  ; ACPI: status, enable and control registers
BUTTON   equ 0x100

%macro disk 3 ; operation, sector, address
	mov ax, %1 << 8 | 1
	mov cx, %2
	mov bx, %3
	call transfer
%endmacro

	cli
	xor ax, ax
	mov ds, ax
	mov es, ax
	mov ss, ax
	mov sp, 0x7c00

	; Touch 16 MiB, so that a migration has something to copy.
	lgdt [gdt]
	mov eax, cr0
	inc ax
	mov cr0, eax
	mov bx, 8
	mov fs, bx
	dec ax
	mov cr0, eax
	mov edi, 2 << 20
fill:	mov [fs:edi], edi
	add edi, 4096
	cmp edi, 18 << 20
	jb fill

	mov al, 0x34 ; the timer, at 100 Hz
	out 0x43, al
	mov ax, 11932
	out 0x40, al
	mov al, ah
	out 0x40, al
	mov dx, PM1 + 2
	mov ax, BUTTON
	out dx, ax

	disk READ, COUNTERS, MINE
	inc dword [MINE + 4]
tick:	inc dword [MINE]
	disk WRITE, COUNTERS, MINE
	sti
	hlt
	disk READ, COUNTERS, BUFFER
	mov si, MINE
	mov di, BUFFER
	mov cx, 8
	repe cmpsb
	je obey
	disk WRITE, CONFLICT, MINE

obey:	disk READ, COMMAND, BUFFER
	mov al, [BUFFER]
	cmp al, 'i' ; ignore the power button
	je tick
	cmp al, 'p' ; panic
	je panic
	cmp al, 'w' ; let the watchdog expire
	je hang
	mov dx, PM1
	in ax, dx
	test ax, BUTTON
	jz tick
	inc dword [MINE + 8]
	disk WRITE, COUNTERS, MINE
	mov dx, PM1 + 4
	mov ax, 0x2000
	out dx, ax
halt:	hlt
	jmp halt

panic:	mov dx, 0x505 ; pvpanic
	push 1
	jmp fail
hang:	mov dx, 0x443 ; ib700, with its shortest timeout
	push 15
fail:	push dx
	mov byte [BUFFER], 0
	disk WRITE, COMMAND, BUFFER
	pop dx
	pop ax
	out dx, al
	jmp halt

transfer:
	mov dx, 0x80
	int 0x13
	ret

gdt:	dw 15
	dd gdt
	dw 0
	dq 0x00cf92000000ffff ; all memory, as data

	times 510 - ($ - $$) db 0
	dw 0xaa55
